package io.mirach.admin;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/**
 * A data dir as the cluster sees it. Texts are empty and sizes are 0 where they are not known.
 *
 * @param id empty for a folder that is not in use
 * @param reason why it does not serve
 * @param draining whether it is being emptied by an order
 * @param replicas that it has, is being given, or has yet to delete
 * @param leaving those of them that are being copied elsewhere
 * @param stuck why replicas that have to leave find no place
 * @param usedBytes taken by Mirach's own files
 * @param availableBytes free on its file system
 * @param deviceClass by which pools choose it
 * @param liveBytes what the groups store of which it is a member, as their leaders last told
 * @param usable of its file system; empty unless it is measured
 */
public record DiskView(
        String node,
        Optional<UUID> id,
        String path,
        String device,
        State state,
        String reason,
        boolean draining,
        int replicas,
        int leaving,
        Optional<String> stuck,
        long capacityBytes,
        long usedBytes,
        long availableBytes,
        String deviceClass,
        long liveBytes,
        Optional<UsableSpace> usable) {
    /** What its node makes of it. */
    public enum State {
        SERVING,
        OPENING,
        /** It gave errors, hung, or could not be opened. */
        FAILED,
        /** Its node does not find it. */
        MISSING,
        /** It lacked space, descriptors, memory or its port, and is opened again by itself. */
        STOPPED,
        /** A folder of the node's configuration that was not added. */
        UNUSED,
        /** Its node is down. */
        UNKNOWN
    }

    public DiskView {
        Objects.requireNonNull(node, "node");
        Objects.requireNonNull(path, "path");
        Objects.requireNonNull(device, "device");
        Objects.requireNonNull(state, "state");
        Objects.requireNonNull(reason, "reason");
        Objects.requireNonNull(deviceClass, "deviceClass");
    }

    /** Fails with CONFLICT while it has replicas. */
    public void requireEmpty() {
        if (replicas > 0) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            described()
                                    + " holds "
                                    + replicas
                                    + (replicas == 1 ? " replica" : " replicas"))
                    .withRemedy("mirach disk drain " + node + " " + id.orElseThrow());
        }
    }

    /** Such as {@code disk /disks/4 (/dev/sdd) of node node-3}. */
    public String described() {
        return "disk "
                + (path.isEmpty() ? id.map(UUID::toString).orElse("") : path)
                + (device.isEmpty() ? "" : " (" + device + ")")
                + " of node "
                + node;
    }
}
