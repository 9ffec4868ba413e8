package io.mirach.nvme;

import java.util.HashMap;
import java.util.Map;
import java.util.OptionalInt;

/** The mandatory features that concern hardware. A controller only remembers their values. */
// Confined to the admin connection's event loop.
final class InertFeatures {
    private static final int ARBITRATION = 0x01;
    private static final int POWER_MANAGEMENT = 0x02;
    private static final int TEMPERATURE_THRESHOLD = 0x04;
    private static final int ERROR_RECOVERY = 0x05;
    private static final int WRITE_ATOMICITY = 0x0a;

    private static final int UNLIMITED_BURST = 7;
    private static final int POWER_STATE = 0x1f;
    private static final int ERROR_FOR_HOLES = 1 << 16;
    private static final int ALL_SENSORS = 0xf << 16;
    private static final int THRESHOLD_TYPE = 3 << 20;
    private static final int UNDER = 1 << 20;

    // By feature; for a threshold, with the bits that select it.
    private final Map<Integer, Integer> values =
            new HashMap<>(
                    Map.ofEntries(
                            Map.entry(ARBITRATION, UNLIMITED_BURST),
                            Map.entry(POWER_MANAGEMENT, 0),
                            Map.entry(TEMPERATURE_THRESHOLD, Identity.WARNING_KELVIN),
                            Map.entry(TEMPERATURE_THRESHOLD | UNDER, UNDER),
                            Map.entry(ERROR_RECOVERY, 0),
                            Map.entry(WRITE_ATOMICITY, 0)));

    /** Empty if there is no such feature or sensor. */
    OptionalInt get(int feature, int selector) {
        Integer value = values.get(key(feature, selector));
        return value == null ? OptionalInt.empty() : OptionalInt.of(value);
    }

    /** The command's result; empty if the feature or the value is not supported. */
    OptionalInt set(int feature, int value) {
        if ((feature == POWER_MANAGEMENT && (value & POWER_STATE) != 0)
                || (feature == ERROR_RECOVERY && (value & ERROR_FOR_HOLES) != 0)) {
            return OptionalInt.empty();
        }
        boolean toAll = feature == TEMPERATURE_THRESHOLD && (value & ALL_SENSORS) == ALL_SENSORS;
        int stored = toAll ? value & ~ALL_SENSORS : value;
        return values.replace(key(feature, stored), stored) == null
                ? OptionalInt.empty()
                : OptionalInt.of(0);
    }

    private static int key(int feature, int selector) {
        return feature == TEMPERATURE_THRESHOLD
                ? feature | (selector & (THRESHOLD_TYPE | ALL_SENSORS))
                : feature;
    }
}
