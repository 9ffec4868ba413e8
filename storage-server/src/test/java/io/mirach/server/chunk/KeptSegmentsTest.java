package io.mirach.server.chunk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mirach.model.Block;
import io.mirach.model.LayerId;
import io.mirach.model.VolumeId;
import io.mirach.server.store.StoreConfigs;
import io.mirach.server.store.copy.StateDigests;
import io.mirach.server.store.copy.StateExport;
import io.mirach.server.store.failure.DamagedBlockException;
import io.mirach.server.store.read.BlocksRead;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Blocks that the store has only where the log has them. */
@Tag("slow")
class KeptSegmentsTest {
    private static final int EXTENT = Commands.EXTENT_BYTES;
    private static final int EXTENTS = (int) (Commands.SIZE_BYTES / EXTENT);

    @TempDir Path folder;
    private Replica replica;
    private long sequence;

    @BeforeEach
    void open() {
        replica = new Replica(folder, StoreConfigs.unflushed());
        replica.apply(
                Commands.open(Commands.VOLUME, Commands.HEAD),
                Commands.admit(Commands.VOLUME, 1, Commands.EPOCH));
    }

    @AfterEach
    void close() {
        replica.close();
    }

    private void writeAll(int fill) {
        for (int extent = 0; extent < EXTENTS; extent++) {
            write(extent * EXTENT, EXTENT, fill + extent);
        }
    }

    private void write(int offset, int bytes, int fill) {
        replica.apply(Commands.write(offset, ++sequence, Commands.filled(bytes, fill)));
    }

    /** Has the log drop what it can. */
    private void checkpoint() {
        replica.machine.checkpoint();
        write(0, 1, 1);
    }

    private int read(int block) {
        BlocksRead read =
                replica.machine
                        .store()
                        .read(
                                List.of(Commands.HEAD),
                                Commands.BLOCKS_PER_EXTENT,
                                block,
                                1,
                                ByteBufAllocator.DEFAULT);
        ByteBuf data = read.data();
        try {
            return data.getByte(data.writerIndex() - 1);
        } finally {
            data.release();
        }
    }

    private List<Path> segments() throws IOException {
        try (Stream<Path> files = Files.walk(folder.resolve("segments"))) {
            return files.filter(Files::isRegularFile).toList();
        }
    }

    /** Those that only the store has. */
    private List<Path> dropped() throws IOException {
        return new ArrayList<>(segments().stream().filter(file -> links(file) == 1).toList());
    }

    private static int links(Path file) {
        try {
            return (int) Files.getAttribute(file, "unix:nlink");
        } catch (IOException e) {
            return 0;
        }
    }

    @Test
    void blocksOutliveTheLogThatTheyLieIn() throws IOException {
        writeAll(1);
        checkpoint();
        assertThat(dropped()).isNotEmpty();
        replica.restart();
        for (int extent = 1; extent < EXTENTS; extent++) {
            assertThat(read(extent * Commands.BLOCKS_PER_EXTENT + 3)).isEqualTo(1 + extent);
        }
    }

    /** A power cut takes names of segments; the log has them still, but is verified at first. */
    @Test
    void nothingIsReclaimedBeforeTheLogIsOpen() {
        VolumeId other = new VolumeId(12);
        replica.apply(Commands.open(other, new LayerId(200)));
        writeAll(1);
        checkpoint();
        int later = EXTENTS / 2; // The store alone has what lies before.
        for (int extent = later; extent < EXTENTS; extent++) {
            write(extent * EXTENT, EXTENT, 100 + extent);
        }
        replica.apply(Commands.drop(other));
        awaitReclaimer();
        replica.whileLogIsVerified = this::awaitReclaimer;
        replica.restart();
        for (int extent = 0; extent < EXTENTS; extent++) {
            assertThat(read(extent * Commands.BLOCKS_PER_EXTENT + 3))
                    .isEqualTo((extent < later ? 1 : 100) + extent);
        }
    }

    /** It does one task after the other, and deletes the segments of a dropped group in one. */
    private void awaitReclaimer() {
        UUID group = UUID.randomUUID();
        Path segments = folder.resolve("segments");
        try {
            Files.createDirectories(segments.resolve("pg-" + group));
            replica.stores().chunkStore(group).close();
            replica.stores().drop(group);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        await().until(
                        () -> {
                            try (Stream<Path> folders = Files.list(segments)) {
                                return folders.noneMatch(
                                        each ->
                                                each.getFileName()
                                                        .toString()
                                                        .startsWith("dropped"));
                            }
                        });
    }

    @Test
    void segmentsGoOnceTheirBlocksAreOverwritten() throws IOException {
        writeAll(1);
        checkpoint();
        List<Path> old = dropped();
        writeAll(20);
        await().untilAsserted(
                        () -> {
                            checkpoint();
                            assertThat(old).noneMatch(Files::exists);
                        });
        assertThat(read(Commands.BLOCKS_PER_EXTENT)).isEqualTo(21);
    }

    @Test
    void whatIsLeftInASegmentIsMoved() throws IOException {
        writeAll(1);
        checkpoint();
        List<Path> old = dropped();
        for (int extent = 0; extent < EXTENTS; extent++) {
            write(extent * EXTENT, EXTENT - Block.BYTES, 20 + extent);
        }
        await().untilAsserted(
                        () -> {
                            checkpoint();
                            assertThat(old).noneMatch(Files::exists);
                        });
        replica.restart();
        for (int extent = 1; extent < EXTENTS; extent++) {
            int first = extent * Commands.BLOCKS_PER_EXTENT;
            assertThat(read(first)).isEqualTo(20 + extent);
            assertThat(read(first + Commands.BLOCKS_PER_EXTENT - 1)).isEqualTo(1 + extent);
        }
    }

    /** Nobody writes then, which would bring a further look at them. */
    @Test
    void segmentsThatTheLogDropsLateGoWhileRoomIsLow() throws IOException {
        writeAll(1);
        checkpoint();
        List<Path> old = dropped();
        writeAll(20);
        for (int extent = 0; extent < EXTENTS; extent++) {
            replica.apply(Commands.zero(extent * EXTENT, ++sequence, EXTENT));
        }
        replica.usableBytes.set(StoreConfigs.LOW);
        await().untilAsserted(() -> assertThat(old).noneMatch(Files::exists));
        assertThat(segments()).as("those that the log still has").anyMatch(file -> links(file) > 1);
        checkpoint();
        await().untilAsserted(() -> assertThat(dropped()).isEmpty());
    }

    @Test
    void anExportKeepsWhatItShows() throws IOException {
        writeAll(1);
        checkpoint();
        List<Path> old = dropped();
        String digest;
        try (StateExport state = replica.machine.export()) {
            digest = StateDigests.of(state);
            writeAll(20);
            for (int i = 0; i < 50; i++) {
                checkpoint();
            }
            assertThat(old).allMatch(Files::exists);
            assertThat(StateDigests.of(state)).isEqualTo(digest);
        }
        await().untilAsserted(
                        () -> {
                            checkpoint();
                            assertThat(old).noneMatch(Files::exists);
                        });
    }

    /** A scrub or a backfill takes hours. */
    @Test
    void anExportDoesNotKeepWhatIsWrittenLater() throws IOException {
        writeAll(1);
        checkpoint();
        List<Path> shown = dropped();
        try (StateExport state = replica.machine.export()) {
            String digest = StateDigests.of(state);
            writeAll(20);
            checkpoint();
            List<Path> later = dropped();
            later.removeAll(shown);
            assertThat(later).isNotEmpty();
            writeAll(40);
            await().untilAsserted(
                            () -> {
                                checkpoint();
                                // The one that was open as the export began may have some of both.
                                assertThat(later.stream().filter(Files::exists).count())
                                        .isLessThanOrEqualTo(1);
                            });
            assertThat(StateDigests.of(state)).isEqualTo(digest);
        }
    }

    @Test
    void segmentsOfADeletedVolumeGo() throws IOException {
        writeAll(1);
        checkpoint();
        List<Path> old = dropped();
        replica.apply(Commands.drop(Commands.VOLUME));
        await().untilAsserted(() -> assertThat(old).noneMatch(Files::exists));
    }

    @Test
    void aFlippedBitIsFoundAndItsNeighboursAreRead() throws IOException {
        writeAll(1);
        checkpoint();
        int extent = EXTENTS / 4;
        Path damaged = flip((byte) (1 + extent));
        int block = extent * Commands.BLOCKS_PER_EXTENT;
        assertThat(damaged).exists();
        assertThatThrownBy(() -> read(block)).isInstanceOf(DamagedBlockException.class);
        assertThat(read(block + 1)).isEqualTo(1 + extent);
        assertThatThrownBy(() -> replica.machine.copy(Commands.HEAD, block))
                .isInstanceOf(DamagedBlockException.class);
        assertThat(replica.machine.copy(Commands.HEAD, block + 1)).isPresent();
    }

    /** Flips a bit in the first block that is filled with a byte. */
    private Path flip(byte fill) throws IOException {
        for (Path file : segments()) {
            byte[] bytes = Files.readAllBytes(file);
            int run = 0;
            for (int at = 0; at < bytes.length; at++) {
                run = bytes[at] == fill ? run + 1 : 0;
                if (run == Block.BYTES) {
                    try (RandomAccessFile out = new RandomAccessFile(file.toFile(), "rw")) {
                        out.seek(at - 100);
                        out.write(fill ^ 4);
                    }
                    return file;
                }
            }
        }
        throw new AssertionError("no block is filled with " + fill);
    }

    /** A folder can be opened as a file can, and then every read fails, as of a bad sector. */
    @Test
    void whatTheDiskCannotReadIsDamageAndItsNeighboursAreRead() throws IOException {
        writeAll(1);
        checkpoint();
        Path unreadable = flip((byte) (1 + EXTENTS / 4));
        replica.closeStores();
        Files.delete(unreadable);
        Files.createDirectory(unreadable);
        replica.openStores();
        int block = EXTENTS / 4 * Commands.BLOCKS_PER_EXTENT;
        assertThatThrownBy(() -> read(block))
                .isInstanceOf(DamagedBlockException.class)
                .hasMessageContaining("cannot be read");
        assertThatThrownBy(() -> replica.machine.copy(Commands.HEAD, block))
                .isInstanceOf(DamagedBlockException.class);
        assertThat(read((EXTENTS - 1) * Commands.BLOCKS_PER_EXTENT)).isEqualTo(EXTENTS);
        // Half of it: what the other half was is unknown, until the block is repaired.
        replica.apply(
                Commands.write((long) block * Block.BYTES, ++sequence, Commands.filled(512, 9)));
        assertThat(replica.damage.blocks).isNotEmpty();
    }

    @Test
    void segmentsOfADroppedGroupGo() throws IOException {
        writeAll(1);
        assertThat(segments()).isNotEmpty();
        replica.machine.close();
        replica.stores().drop(Replica.GROUP);
        await().untilAsserted(() -> assertThat(segments()).isEmpty());
    }

    @Test
    void aLostSegmentIsDamage() throws IOException {
        writeAll(1);
        checkpoint();
        for (Path file : dropped()) {
            Files.delete(file);
        }
        replica.restart();
        assertThatThrownBy(() -> read(Commands.BLOCKS_PER_EXTENT))
                .isInstanceOf(DamagedBlockException.class)
                .hasMessageContaining("gone");
    }
}
