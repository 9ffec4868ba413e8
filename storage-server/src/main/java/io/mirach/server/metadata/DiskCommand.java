package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.DataDir;
import io.mirach.model.NodeDuty;
import io.mirach.model.Replica;
import io.mirach.model.StorageNode;
import io.mirach.protocol.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** Changes of one data dir of a node that has joined. */
public sealed interface DiskCommand extends MetaCommand {
    String node();

    /** See {@link #apply}; the node is there, and has joined. */
    MetaTransition applyTo(MetaState state, ClusterImage image, StorageNode known);

    @Override
    default MetaTransition apply(MetaState state, ClusterImage image) {
        StorageNode known = image.nodes().get(node());
        if (known == null) {
            return NodeChanges.unknown(state, node());
        }
        return known.duty().state() == NodeDuty.State.JOINING
                ? MetaTransition.refuse(
                        state,
                        ErrorCode.CONFLICT,
                        "node '" + node() + "' has not joined yet",
                        "mirach node ls")
                : applyTo(state, image, known);
    }

    /**
     * The node has prepared a data dir, and opens it once the map lists it.
     *
     * @param path only for the audit log: a disk is known by its id
     */
    record AddDisk(String node, DataDir dataDir, String path) implements DiskCommand {
        @Override
        public MetaTransition applyTo(MetaState state, ClusterImage image, StorageNode known) {
            if (known.dataDir(dataDir.id()).isPresent()) {
                return MetaTransition.unchanged(state);
            }
            if (NodeChanges.wasUsed(image, dataDir.id())) {
                return MetaTransition.refuse(
                        state, ErrorCode.CONFLICT, "data dir " + dataDir.id() + " was used before");
            }
            if (known.dataDirs().stream()
                    .map(DataDir::raftAddress)
                    .anyMatch(dataDir.raftAddress()::equals)) {
                return MetaTransition.refuse(
                        state,
                        ErrorCode.CONFLICT,
                        "another data dir listens at " + dataDir.raftAddress());
            }
            List<DataDir> dirs = new ArrayList<>(known.dataDirs());
            dirs.add(dataDir);
            return MetaTransition.to(state, ImageEdit.put(image, known.withDataDirs(dirs)));
        }
    }

    /** A data dir is to be emptied, or is in service again. */
    record DrainDisk(String node, UUID dataDir, boolean draining) implements DiskCommand {
        @Override
        public MetaTransition applyTo(MetaState state, ClusterImage image, StorageNode known) {
            if (known.dataDir(dataDir).isEmpty()) {
                return unknown(state, node, dataDir);
            }
            return known.duty().drains(dataDir) == draining
                    ? MetaTransition.unchanged(state)
                    : MetaTransition.to(
                            state,
                            ImageEdit.put(
                                    image, known.with(known.duty().draining(dataDir, draining))));
        }
    }

    /** A data dir that holds nothing leaves. Its node lets it go once the map does. */
    record RemoveDisk(String node, UUID dataDir) implements DiskCommand {
        @Override
        public MetaTransition applyTo(MetaState state, ClusterImage image, StorageNode known) {
            if (known.dataDir(dataDir).isEmpty()) {
                return unknown(state, node, dataDir);
            }
            if (known.dataDirs().size() == 1) {
                return MetaTransition.refuse(
                        state,
                        ErrorCode.CONFLICT,
                        "this is the last disk of node '" + node + "'",
                        "add another one first, or: mirach node drain " + node);
            }
            Replica here = new Replica(node, dataDir);
            if (image.replicaSets().anyMatch(set -> set.holders().contains(here))) {
                return MetaTransition.refuse(
                        state,
                        ErrorCode.CONFLICT,
                        "this disk of node '" + node + "' holds replicas",
                        "mirach disk drain " + node + " " + dataDir);
            }
            List<DataDir> others =
                    known.dataDirs().stream().filter(dir -> !dir.id().equals(dataDir)).toList();
            StorageNode without =
                    known.withDataDirs(others).with(known.duty().draining(dataDir, false));
            return MetaTransition.to(state, ImageEdit.put(image, without));
        }
    }

    private static MetaTransition unknown(MetaState state, String node, UUID dataDir) {
        return MetaTransition.refuse(
                state,
                ErrorCode.NO_SUCH_DISK,
                "node '" + node + "' has no disk " + dataDir,
                "mirach disk ls");
    }
}
