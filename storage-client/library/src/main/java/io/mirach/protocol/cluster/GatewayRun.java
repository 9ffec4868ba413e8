package io.mirach.protocol.cluster;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import io.mirach.model.Epoch;
import io.mirach.model.PathState;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * What one process of a gateway says of itself.
 *
 * @param place names its state-dir on its running machine. The dir is locked, so a process knows
 *     that all before it at the same place are dead. A reboot and a copy make another place.
 * @param serving what it has attached
 * @param paths one for each host order that names it
 */
public record GatewayRun(
        String place,
        List<Served> serving,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) @JsonSetter(nulls = Nulls.AS_EMPTY)
                List<Path> paths) {
    private static final Pattern PLACE = Pattern.compile("[0-9a-f]{1,64}");

    /**
     * An attachment that clients can use.
     *
     * @param order the newest {@link io.mirach.model.Export#order} that it has followed; 0 for none
     */
    public record Served(Epoch epoch, long order) {
        public Served {
            Objects.requireNonNull(epoch, "epoch");
        }
    }

    /**
     * @param subsystem of the host order
     * @param connected whether the host has a controller here
     */
    public record Path(UUID subsystem, PathState state, boolean connected) {
        public Path {
            Objects.requireNonNull(subsystem, "subsystem");
            Objects.requireNonNull(state, "state");
        }
    }

    public GatewayRun {
        checkPlace(place);
        serving = List.copyOf(serving);
        paths = List.copyOf(paths);
    }

    static void checkPlace(String place) {
        if (!PLACE.matcher(place).matches()) {
            throw new IllegalArgumentException("a gateway's place has 1 to 64 hex digits");
        }
    }
}
