package io.mirach.admin.access;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/**
 * What a cluster knows of the node that a join token names. A machine compares itself with this
 * before it changes a disk or uses the token, which would revoke that node's key.
 *
 * @param name of the node
 * @param liveKey the digest of its key, if it is running now
 * @param zone empty if it has none
 * @param rack empty if it has none
 * @param dataDirs the ids of its disks; empty if the cluster has no such node
 * @param needed those of them without which a group has no quorum now; none while it runs
 * @param rekey whether the token is that of a rekey, and all this comes from one node's last map
 */
@NullMarked
public record KnownNode(
        String name,
        Optional<String> liveKey,
        String zone,
        String rack,
        List<UUID> dataDirs,
        List<UUID> needed,
        boolean rekey) {
    public KnownNode {
        dataDirs = List.copyOf(dataDirs);
        needed = List.copyOf(needed);
    }

    /**
     * Fails with CONFLICT unless a machine may take this node's place.
     *
     * @param key the digest of the machine's key, if it has one
     * @param kept the ids on its disks
     * @param blank whether it has a blank disk, which would replace one that it lacks
     */
    public void requireFit(Optional<String> key, Collection<UUID> kept, boolean blank) {
        if (liveKey.isPresent() && !liveKey.equals(key)) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "node '" + name + "' is running, so this machine cannot take its place")
                    .withRemedy(
                            "stop that node first; if this machine has a copy of its disks, do not use the copy");
        }
        if (!kept.isEmpty() && Collections.disjoint(kept, dataDirs)) {
            throw outdated("this machine's disks");
        }
        if (blank && rekey) {
            throw new MirachException(ErrorCode.CONFLICT, "a blank disk cannot join a rekey")
                    .withRemedy(
                            "give only the disks with this node's data. If all are lost, repeat the rekey with --without "
                                    + name);
        }
        if (blank) {
            requireNeeded(name, needed, kept);
        }
    }

    /** For disks that the cluster has replaced or removed. */
    public MirachException outdated(String disks) {
        if (rekey) {
            return new MirachException(
                            ErrorCode.CONFLICT,
                            "the node that began the rekey does not know "
                                    + disks
                                    + " as part of node '"
                                    + name
                                    + "'")
                    .withRemedy(
                            "erase nothing: that node's map may be the older one. Begin the rekey on a node that ran until the end");
        }
        return new MirachException(
                        ErrorCode.CONFLICT,
                        "the data on "
                                + disks
                                + " is outdated: the cluster has replaced or removed that part of node '"
                                + name
                                + "'")
                .withRemedy(
                        "use the node's current disks, or blank ones. To reuse a device, run 'mirach reset node', then 'mirach join' with --wipe");
    }

    /** Fails with CONFLICT if a blank disk would replace one that a quorum needs. */
    public static void requireNeeded(String name, List<UUID> needed, Collection<UUID> kept) {
        if (!kept.containsAll(needed)) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "a placement group has no quorum without the old disks of node '"
                                    + name
                                    + "', so a blank disk cannot replace them")
                    .withRemedy(
                            "join with the old disks, or bring back the other nodes that 'mirach status' names. Only if they are lost for good, see 'mirach pg recover all --dry-run', and join after the recovery");
        }
    }
}
