package io.mirach.server.chunk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.model.Block;
import io.mirach.model.LayerId;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.cluster.GroupOrder;
import io.mirach.protocol.data.WriteIdentity;
import io.mirach.server.store.StoreConfigs;
import io.mirach.server.store.copy.StateDigests;
import io.mirach.server.store.copy.StateExport;
import io.mirach.server.store.failure.StoreException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a reader relied on ends before it has read. */
class LateReadersTest {
    private static final ByteBufAllocator UNTRACED = new UnpooledByteBufAllocator(true, true);
    private static final int PARENTS = 0x50;

    private Replica replica;

    @BeforeEach
    void writeASnapshot(@TempDir Path dir) {
        replica = new Replica(dir, StoreConfigs.unflushed());
        replica.apply(
                Commands.open(Commands.VOLUME, Commands.HEAD),
                Commands.admit(Commands.VOLUME, 1, Commands.EPOCH));
        replica.apply(Commands.write(0, 1, Commands.filled(Block.BYTES, PARENTS)));
        replica.apply(Commands.seal(Commands.HEAD, new LayerId(101), Commands.HEAD.value()));
    }

    @AfterEach
    void close() {
        replica.close();
    }

    @Test
    void aClosedExportIsNotRead() {
        StateExport export = replica.machine.export();
        export.close();
        assertThatThrownBy(() -> StateDigests.of(export)).isInstanceOf(StoreException.class);
    }

    @Test
    void zeroesInTheEntryThatCutsATieNeverShowTheParent() {
        for (long id = 200; id < 500; id++) {
            VolumeId clone = new VolumeId(id);
            LayerId head = new LayerId(id);
            replica.apply(
                    Commands.order(
                            new GroupOrder.OpenVolume(
                                    Commands.PG,
                                    clone,
                                    Commands.EXTENT_BYTES,
                                    Commands.SIZE_BYTES,
                                    Commands.allSlots(),
                                    head,
                                    Optional.of(Commands.HEAD.value()),
                                    Optional.empty(),
                                    Optional.empty())),
                    Commands.admit(clone, 1, Commands.EPOCH),
                    Commands.write(
                            identity(clone, head, 1), 0, Commands.filled(Block.BYTES, 1), false),
                    Commands.order(new GroupOrder.Flatten(Commands.PG, clone)));
            ByteBuf cut =
                    ChunkCommandCodec.encode(new ChunkCommand.CopyParents(head, 0, 100), UNTRACED);
            ByteBuf zero = Commands.zero(identity(clone, head, 2), 0, Block.BYTES);
            var applied = CompletableFuture.supplyAsync(() -> replica.apply(cut, zero));
            try {
                while (!applied.isDone()) {
                    assertThat(firstByte(clone, head)).isNotEqualTo(PARENTS);
                }
            } finally {
                assertThat(applied.join()).allMatch(reply -> reply.code() == ErrorCode.OK);
            }
            assertThat(replica.machine.tables().tiedLayer(clone)).isEmpty();
        }
    }

    private static WriteIdentity identity(VolumeId volume, LayerId head, long sequence) {
        return new WriteIdentity(volume, Commands.EPOCH, Commands.slotOf(0), sequence, 1, head);
    }

    private int firstByte(VolumeId volume, LayerId head) {
        ReadTarget target =
                new ReadTarget(
                        volume, Optional.of(Commands.EPOCH), head, false, VolumeKey.NO_TAG, false);
        ByteBuf data = new DataRead(target, 0, 1, UNTRACED).untilSteady(replica.machine).data();
        try {
            return data.isReadable() ? data.readByte() : 0;
        } finally {
            data.release();
        }
    }
}
