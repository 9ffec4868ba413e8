package io.mirach.cli.volume;

import io.mirach.cli.StripeCount;
import io.mirach.model.VolumeOption;
import io.mirach.model.VolumeOptions;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import picocli.CommandLine.Option;

/** Each {@link VolumeOption} on the command line. */
final class OptionFlags {
    private static final String STRICT_READS =
            "Confirm each read with a quorum even under an exclusive attachment, as under all"
                    + " others. It increases read latency.";

    private static final String STRIPES =
            "Spread the volume over at least N placement groups, from 1 to 64. With auto, the"
                    + " default, its pool decides.";

    private OptionFlags() {}

    /** The flags of {@code volume create}. */
    static final class OfCreate {
        @Option(names = "--strict-reads", description = STRICT_READS)
        boolean strictReads;

        @Option(
                names = "--stripes",
                paramLabel = "N|auto",
                converter = StripeCount.class,
                description = STRIPES)
        Optional<Integer> stripes = Optional.empty();

        VolumeOptions.Change change() {
            return VolumeOptions.Change.NONE
                    .with(VolumeOption.STRICT_READS, strictReads)
                    .withIfPresent(VolumeOption.STRIPES, stripes);
        }
    }

    /** The flags of {@code volume set}. */
    static final class OfSet {
        @Option(names = "--strict-reads", paramLabel = "on|off", description = STRICT_READS)
        Optional<String> strictReads = Optional.empty();

        @Option(
                names = "--stripes",
                paramLabel = "N|auto",
                converter = StripeCount.class,
                description = STRIPES)
        Optional<Integer> stripes = Optional.empty();

        VolumeOptions.Change change(String volume) {
            return VolumeOptions.Change.NONE
                    .withIfPresent(
                            VolumeOption.STRICT_READS,
                            strictReads.map(text -> onOrOff(volume, "--strict-reads", text)))
                    .withIfPresent(VolumeOption.STRIPES, stripes);
        }
    }

    private static boolean onOrOff(String volume, String flag, String text) {
        if (!text.equals("on") && !text.equals("off")) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT, flag + " is on or off, not '" + text + "'")
                    .withRemedy(
                            "mirach volume set %s %s=on"
                                    .formatted(VolumeCommands.checkedName(volume), flag));
        }
        return text.equals("on");
    }

    /**
     * Such as "strict reads on", of the options that the JSON shows too. Names are padded to that
     * width.
     */
    static List<String> worded(VolumeOptions options, int width) {
        VolumeOptions.Change shown = options.asChange();
        List<String> lines = new ArrayList<>();
        for (VolumeOption<?> option : VolumeOption.ALL) {
            String name = option.name().replaceAll("[A-Z]", " $0").toLowerCase(Locale.ROOT);
            String gap = " ".repeat(Math.max(1, width - name.length()));
            shown.find(option).ifPresent(value -> lines.add(name + gap + word(value)));
        }
        return lines;
    }

    private static String word(Object value) {
        return value instanceof Boolean on ? (on ? "on" : "off") : value.toString();
    }
}
