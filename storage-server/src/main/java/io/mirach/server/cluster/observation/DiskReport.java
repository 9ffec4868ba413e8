package io.mirach.server.cluster.observation;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.model.Pool;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/**
 * What a node says of one of its data dirs, or of a folder that it does not use. A text is empty if
 * it is not known.
 *
 * @param dataDir empty if it is {@link State#UNUSED}
 * @param path where it is, or was last seen
 * @param device what is mounted there, or was
 * @param fileSystem equal for those dirs of a node that share their space
 * @param reason why it does not serve
 * @param luks empty if it is not encrypted or cannot be seen
 */
public record DiskReport(
        Optional<UUID> dataDir,
        String path,
        String device,
        String fileSystem,
        State state,
        String reason,
        String deviceClass,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Luks> luks) {
    /**
     * @param recoveryKey the id of the one that opens it; empty unless Mirach has encrypted it
     */
    public record Luks(Optional<String> recoveryKey) {}

    public enum State {
        SERVING,
        OPENING,
        /** It gave errors, hung, or is damaged. This process does not use it again. */
        FAILED,
        /** It is in none of the node's folders. It is opened when it appears. */
        MISSING,
        /** It lacked space, descriptors, memory or its port. The node tries it again. */
        STOPPED,
        /** A folder that is empty, or that the cluster map does not list. */
        UNUSED
    }

    public DiskReport {
        Objects.requireNonNull(dataDir, "dataDir");
        Objects.requireNonNull(path, "path");
        Objects.requireNonNull(device, "device");
        Objects.requireNonNull(fileSystem, "fileSystem");
        Objects.requireNonNull(state, "state");
        Objects.requireNonNull(reason, "reason");
        deviceClass = Objects.requireNonNullElse(deviceClass, Pool.DEFAULT_CLASS);
    }
}
