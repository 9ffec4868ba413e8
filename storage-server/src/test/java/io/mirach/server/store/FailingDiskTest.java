package io.mirach.server.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.model.LayerId;
import io.mirach.model.VolumeId;
import io.mirach.protocol.Checksum;
import io.mirach.raft.LogPosition;
import io.mirach.server.store.failure.DamagedBlockException;
import io.mirach.server.store.failure.StoreException;
import io.mirach.server.store.format.LayerRecord;
import io.mirach.server.store.format.SlotState;
import io.mirach.server.store.format.VolumeRecord;
import io.mirach.server.store.read.StoredBlock;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Files that are taken away from under the store: for RocksDB an I/O error as any other. */
@Tag("slow")
class FailingDiskTest {
    private static final UUID GROUP = new UUID(1, 2);
    private static final LayerId LAYER = new LayerId(1);

    @TempDir Path temp;
    private final List<String> failures = new CopyOnWriteArrayList<>();
    private final StoreMemory memory = new StoreMemory(StoreConfigs.unflushed());
    private ChunkStores stores;
    private ChunkStore store;

    @BeforeEach
    void open() {
        openStores();
        putBlock(1);
    }

    private void openStores() {
        stores = ChunkStores.open(dir(), memory, (what, cause) -> failures.add(what));
        store = stores.chunkStore(GROUP);
    }

    @AfterEach
    void close() {
        stores.close();
        memory.close();
    }

    private Path dir() {
        return temp.resolve("store");
    }

    @Test
    void flushThatFailsIsTold() throws IOException {
        Path elsewhere = temp.resolve("elsewhere");
        Files.move(dir(), elsewhere);
        try {
            assertThatThrownBy(store::checkpoint).isInstanceOf(StoreException.class);
            assertThat(failures).isNotEmpty();
        } finally {
            Files.move(elsewhere, dir());
        }
    }

    @Test
    void damageIsNoFailureOfTheDisk() throws IOException {
        reopenFromDisk();
        try (RandomAccessFile file = new RandomAccessFile(blobFile().toFile(), "rw")) {
            file.seek(2000);
            file.write(new byte[100]);
        }
        assertThatThrownBy(this::readBlock).isInstanceOf(DamagedBlockException.class);
        assertThat(failures).isEmpty();
    }

    /** A folder can be opened as a file can, and then every read fails, as of a bad sector. */
    @Test
    void whatCannotBeReadIsDamageAndNoFailureOfTheDisk() throws IOException {
        store.checkpoint();
        stores.close();
        Path blobs = blobFile();
        Path elsewhere = temp.resolve("elsewhere");
        Files.move(blobs, elsewhere);
        Files.createDirectory(blobs);
        openStores();
        try {
            assertThatThrownBy(this::readBlock).isInstanceOf(DamagedBlockException.class);
            assertThatThrownBy(() -> store.copy(LAYER, 0))
                    .isInstanceOf(DamagedBlockException.class);
            assertThat(store.readForPatch(LAYER, 0, Unpooled.buffer(4096)))
                    .isEqualTo(StoredBlock.DAMAGED);
            putBlock(2);
            readBlock();
            store.checkpoint();
            assertThat(failures).isEmpty();
        } finally {
            Files.delete(blobs);
            Files.move(elsewhere, blobs);
        }
    }

    private void reopenFromDisk() {
        store.checkpoint();
        stores.close();
        openStores();
    }

    private Path blobFile() throws IOException {
        try (Stream<Path> files = Files.list(dir())) {
            return files.filter(file -> file.toString().endsWith(".blob")).findAny().orElseThrow();
        }
    }

    private void putBlock(long index) {
        byte[] bytes = new byte[4096];
        Arrays.fill(bytes, (byte) 7);
        ByteBuf data = Unpooled.wrappedBuffer(bytes);
        try (ChunkBatch batch = store.begin()) {
            VolumeId volume = new VolumeId(1);
            batch.putVolume(
                    new VolumeRecord(
                            volume,
                            LAYER,
                            1 << 20,
                            1 << 20,
                            -1,
                            0,
                            SlotState.NEVER_MOVED,
                            Optional.empty()));
            batch.putLayer(
                    new LayerRecord(LAYER, volume, Optional.empty(), false, Optional.empty()));
            batch.putBlock(LAYER, 0, Checksum.of(data, 0, 4096), data, 0);
            batch.commit(new LogPosition(1, index));
        }
    }

    private void readBlock() {
        store.read(List.of(LAYER), 256, 0, 1, ByteBufAllocator.DEFAULT).data().release();
    }
}
