package io.mirach.server.chunk;

import static io.mirach.server.chunk.Commands.EXTENT_BYTES;
import static io.mirach.server.chunk.Commands.HEAD;
import static io.mirach.server.chunk.Commands.PG;
import static io.mirach.server.chunk.Commands.VOLUME;
import static io.mirach.server.chunk.Commands.order;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.protocol.cluster.GroupOrder;
import io.mirach.server.chunk.service.LoneGroup;
import io.mirach.server.move.Purges;
import io.mirach.server.store.format.SlotState;
import io.mirach.server.store.format.VolumeRecord;
import org.junit.jupiter.api.Test;

class SlotPurgeTest extends TwoGroups {
    /** The shrink hides the snapshot's block by a marker in the head, which was listed already. */
    @Test
    void aShrinkBetweenListingAndDeletingLeavesNothingInTheSlotsThatHaveLeft() {
        write(source, 0, 1);
        write(source, BLOCK, 2);
        inBoth(() -> Commands.seal(HEAD, SECOND, HEAD.value()));
        begin();
        cutOver();
        ok(source, placing(0b001));
        DirectLog log = new DirectLog(source);
        log.overtakeWith(order(new GroupOrder.ResizeVolume(PG, VOLUME, 1, EXTENT_BYTES)));

        Purges.run(LoneGroup.of(PG, log, source.machine), VOLUME, MOVE + 9);

        VolumeRecord volume = source.machine.tables().volume(VOLUME).orElseThrow().volume();
        assertThat(volume.sizeBytes()).isEqualTo(EXTENT_BYTES);
        assertThat(volume.slots().phase()).isEqualTo(SlotState.Phase.SETTLED);
        assertThat(SimulatedChunks.heldSlots(source.machine, volume)).isEqualTo(0b001);
        assertThat(read(source, SECOND, 0)).isOne();
    }
}
