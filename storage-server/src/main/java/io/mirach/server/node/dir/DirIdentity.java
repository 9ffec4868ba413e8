package io.mirach.server.node.dir;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.admin.NodeInitRequest.MetaMember;
import io.mirach.server.metadata.MetaGeneration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/**
 * Who a data dir is, as {@code mirach-dir.json} in it says.
 *
 * @param format of this file
 * @param dirId known to the cluster; also the Raft peer id
 * @param node the node that it belongs to
 * @param metaMembers the meta group's first members: where to ask for the cluster map when nothing
 *     newer is known
 * @param needs in format 2 only
 */
public record DirIdentity(
        int format,
        UUID clusterId,
        UUID dirId,
        String node,
        UUID metaGroupId,
        List<MetaMember> metaMembers,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Needs> needs) {
    static final int FORMAT = 1;
    // Releases of level 0 refuse it.
    static final int FORMAT_WITH_LEVEL = 2;

    public DirIdentity {
        Objects.requireNonNull(clusterId, "clusterId");
        Objects.requireNonNull(dirId, "dirId");
        Objects.requireNonNull(node, "node");
        Objects.requireNonNull(metaGroupId, "metaGroupId");
        metaMembers = List.copyOf(metaMembers);
    }

    /**
     * What a release must be able to do before it touches the dir. Later formats keep this field.
     *
     * @param release one that can: the one that wrote it
     */
    record Needs(int level, String release) {}

    int level() {
        return needs.map(Needs::level).orElse(0);
    }

    /** No change if it needs as much already. */
    DirIdentity raised(int level, String release) {
        return level <= level()
                ? this
                : new DirIdentity(
                        FORMAT_WITH_LEVEL,
                        clusterId,
                        dirId,
                        node,
                        metaGroupId,
                        metaMembers,
                        Optional.of(new Needs(level, release)));
    }

    /** That of another data dir of the same node. */
    DirIdentity ofDir(UUID other) {
        return new DirIdentity(format, clusterId, other, node, metaGroupId, metaMembers, needs);
    }

    /** Of the meta group that it follows. */
    long generation() {
        return MetaGeneration.of(metaGroupId);
    }

    /** No change unless that meta group is newer. */
    DirIdentity following(UUID metaGroup, List<MetaMember> members) {
        return MetaGeneration.of(metaGroup) <= generation()
                ? this
                : new DirIdentity(format, clusterId, dirId, node, metaGroup, members, needs);
    }

    /** Whether both are the same dir of the same cluster, whoever formed the meta group then. */
    boolean isSameAs(DirIdentity other) {
        return clusterId.equals(other.clusterId)
                && dirId.equals(other.dirId)
                && node.equals(other.node)
                && metaGroupId.equals(other.metaGroupId);
    }
}
