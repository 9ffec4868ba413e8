package io.mirach.server.move;

import io.mirach.model.LayerId;
import io.mirach.model.VolumeId;
import io.mirach.server.chunk.GroupTables;
import io.mirach.server.chunk.SlotCommand;
import io.mirach.server.chunk.SlotCommandCodec;
import io.mirach.server.chunk.VolumeState;
import io.mirach.server.move.MoveMessages.Stage;
import io.mirach.server.store.copy.LayerReads;
import io.mirach.server.store.format.LoggedStripe;
import io.mirach.server.store.format.SlotState.Phase;
import io.mirach.server.store.format.VolumeRecord;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.List;

/**
 * Deletes what a family has in slots that the group does not serve. Confined to its job's thread.
 */
final class SlotPurge implements MoveJob.Work {
    // For one command, which other volumes' writes wait for.
    private static final int MAX_BLOCKS = 4096;
    private static final int RECORDS_AT_ONCE = 1024;

    private final MoveJob job;
    private final List<SlotCommand.Extent> found = new ArrayList<>();
    private int blocks;
    private boolean foundAny;

    SlotPurge(MoveJob job) {
        this.job = job;
    }

    @Override
    public Stage run() {
        // Behind a pass, a shrink may put markers over the blocks that are yet to be deleted.
        boolean again = true;
        while (again) {
            again = pass();
        }
        return Stage.DONE;
    }

    /** Returns whether it has deleted something. If not, it ends the purge. */
    private boolean pass() {
        MoveJob.await(job.group.readable(0, 0));
        GroupTables tables = job.group.machine().tables();
        VolumeId root = job.task.root();
        VolumeRecord volume = tables.volume(root).map(VolumeState::volume).orElse(null);
        if (volume == null
                || volume.slots().version() != job.task.move()
                || !volume.slots().purges()) {
            return false;
        }
        long unserved = ~tables.servedIn(root);
        foundAny = false;
        for (VolumeId member : tables.descent(root)) {
            for (LayerId layer : tables.layersOf(member)) {
                purge(layer, volume.blocksPerExtent(), unserved);
            }
        }
        if (!found.isEmpty()) {
            flush(false);
        } else if (!foundAny && volume.slots().phase() == Phase.PURGING) {
            flush(true);
        }
        return foundAny;
    }

    private void purge(LayerId layer, int blocksPerExtent, long slotBits) {
        for (long from = 0; from != Long.MAX_VALUE; ) {
            job.pause(0);
            LayerReads.Extents page =
                    job.group
                            .machine()
                            .store()
                            .layerReads()
                            .extents(layer, blocksPerExtent, slotBits, from, RECORDS_AT_ONCE);
            page.records()
                    .forEach(
                            (extent, record) -> {
                                int held =
                                        record.present().cardinality()
                                                + record.zero().cardinality();
                                if (held > 0) {
                                    foundAny = true;
                                    found.add(new SlotCommand.Extent(layer, extent));
                                    blocks += Math.max(held, LoggedStripe.BLOCKS);
                                }
                                if (blocks >= MAX_BLOCKS) {
                                    flush(false);
                                }
                            });
            from = page.end();
        }
    }

    private void flush(boolean isLast) {
        ByteBuf command =
                SlotCommandCodec.encode(
                        new SlotCommand.Purge(
                                job.task.root(), job.task.move(), List.copyOf(found), isLast));
        found.clear();
        blocks = 0;
        job.log(command);
    }
}
