package io.mirach.server.chunk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.model.Block;
import io.mirach.raft.EntryPlace;
import io.mirach.raft.LogPosition;
import io.mirach.raft.LogSegment;
import io.mirach.raft.ratis.disk.NamedSegment;
import io.mirach.server.store.BlockVersions;
import io.mirach.server.store.StoreConfigs;
import io.mirach.server.store.copy.StateExport;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Exports, broken files and numbers that come again, beside the cleaner. The first value of each
 * parameter is the control.
 */
@Tag("slow")
class CleanerObstaclesTest {
    private static final int BLOCKS = (int) (Commands.SIZE_BYTES / Block.BYTES);
    private static final int PER_EXTENT = Commands.BLOCKS_PER_EXTENT;

    @TempDir Path folder;
    private Replica replica;
    private long sequence;
    private final Random random = new Random(1);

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

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anExportDoesNotKeepWhatTheCleanerWritesLater(boolean exports) {
        writeAll();
        StateExport state = replica.machine.export();
        if (!exports) {
            state.close();
        }
        scatter(20);
        long early = bytes();
        scatter(40);
        long late = bytes();
        state.close();
        assertThat(late).isLessThan(early + Commands.SIZE_BYTES);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void oneSegmentThatCannotBeLookedAtDoesNotStopTheCleaner(boolean broken) throws IOException {
        writeAll();
        checkpoint(replica.machine);
        writeAll();
        if (broken) {
            // ELOOP stands for an inode that gives EIO or EUCLEAN.
            Path first =
                    files().min(Comparator.comparing(file -> Long.valueOf(file.getName())))
                            .orElseThrow()
                            .toPath();
            Files.delete(first);
            Files.createSymbolicLink(first, first.getFileName());
        }
        for (int round = 0; round < 12; round++) {
            checkpoint(replica.machine);
            writeAll();
        }
        assertThat(bytes()).isLessThan(6 * Commands.SIZE_BYTES);
    }

    @ParameterizedTest
    @ValueSource(strings = {"afterwards", "recyclingFails", "whileRecycling"})
    void aNumberThatTheNextLogUsesAgainKeepsItsBlocks(String when) throws IOException {
        // The old log had a segment 3, whose entries did not become durable in the store.
        replica.machine.checkpoint();
        Path old = Files.createDirectories(folder.resolve("old")).resolve("log_inprogress_3");
        Files.write(old, new byte[8192]);
        assertThat(replica.machine.store().keep(new NamedSegment(old.getParent(), 3))).isTrue();
        awaitReclaimer();
        replica.machine.close();
        Files.delete(old);
        UUID next = UUID.randomUUID();
        replica.stores().handOver(Replica.GROUP, next);
        ChunkStateMachine machine =
                new ChunkStateMachine(next, replica.stores(), replica.damage, (g, o, s) -> {});
        try {
            machine.opened(List.of());
            Path log = Files.createDirectories(folder.resolve("next/group/current"));
            ByteBuf admission = Commands.admit(Commands.VOLUME, 2, Commands.EPOCH);
            machine.apply(new LogPosition(2, 1), List.of(admission));
            admission.release();
            LogSegment third = new Remembered(new NamedSegment(log, 3));
            NamedSegment second = new NamedSegment(log, 2);
            LogSegment recycling =
                    new LogSegment() {
                        @Override
                        public long number() {
                            return 2;
                        }

                        @Override
                        public boolean keepAs(Path name) throws IOException {
                            return second.keepAs(name);
                        }

                        @Override
                        public void recycle(List<Path> names) throws IOException {
                            second.recycle(names);
                            if (when.equals("recyclingFails")) {
                                // As a sync in makeReady, which comes after the files have left.
                                throw new IOException("Too many open files");
                            } else if (when.equals("whileRecycling")) {
                                apply(machine, log, third, 0, PER_EXTENT);
                            }
                        }
                    };
            apply(machine, log, recycling, PER_EXTENT, PER_EXTENT);
            checkpoint(machine);
            checkpoint(machine);
            if (!when.equals("whileRecycling")) {
                apply(machine, log, third, 0, PER_EXTENT);
            }
            apply(machine, log, new NamedSegment(log, 4), 0, 10);
            checkpoint(machine);
            Files.delete(log.resolve("log_inprogress_3"));
            checkpoint(machine);
            checkpoint(machine);
            assertThat(
                            BlockVersions.of(
                                    machine.store()
                                            .read(
                                                    List.of(Commands.HEAD),
                                                    PER_EXTENT,
                                                    15,
                                                    1,
                                                    ByteBufAllocator.DEFAULT)))
                    .containsExactly(0x07070707);
        } finally {
            machine.close();
        }
    }

    /** As in a real log, which remembers the checksums of what it wrote. */
    private record Remembered(NamedSegment file) implements LogSegment {
        @Override
        public long number() {
            return file.number();
        }

        @Override
        public boolean keepAs(Path name) throws IOException {
            return file.keepAs(name);
        }

        @Override
        public boolean isKnownToHave(long offsetBytes, ByteBuffer data) {
            return true;
        }

        @Override
        public void recycle(List<Path> names) throws IOException {
            file.recycle(names);
        }
    }

    private record First(LogSegment segment) implements EntryPlace {
        @Override
        public long offsetBytes(int command) {
            return 0;
        }
    }

    private void apply(ChunkStateMachine machine, Path log, LogSegment in, int first, int blocks)
            throws IOException {
        ByteBuf command = command(first, blocks);
        Files.write(log.resolve("log_inprogress_" + in.number()), ByteBufUtil.getBytes(command));
        machine.apply(
                new LogPosition(2, in.number()),
                List.of(command),
                () -> Optional.of(new First(in)));
        command.release();
    }

    private ByteBuf command(int first, int blocks) {
        return Commands.write(
                (long) first * Block.BYTES, ++sequence, Commands.filled(blocks * Block.BYTES, 7));
    }

    private void writeAll() {
        for (int first = 0; first < BLOCKS; first += PER_EXTENT) {
            replica.apply(command(first, PER_EXTENT));
        }
    }

    private void scatter(int rounds) {
        for (int round = 0; round < rounds; round++) {
            for (int i = 0; i < 50; i++) {
                replica.apply(command(random.nextInt(BLOCKS / 2) * 2, 2));
            }
            checkpoint(replica.machine);
        }
    }

    private void checkpoint(ChunkStateMachine machine) {
        machine.checkpoint();
        awaitReclaimer();
    }

    private Stream<File> files() {
        return Stream.of(folder.resolve("segments").toFile().listFiles())
                .flatMap(family -> Stream.of(family.listFiles()));
    }

    private long bytes() {
        return files().mapToLong(File::length).sum();
    }

    private void awaitReclaimer() {
        UUID group = UUID.randomUUID();
        File segments = folder.resolve("segments").toFile();
        new File(segments, "pg-" + group).mkdirs();
        replica.stores().chunkStore(group).close();
        replica.stores().drop(group);
        await().pollInterval(5, TimeUnit.MILLISECONDS)
                .until(() -> Stream.of(segments.list()).noneMatch(n -> n.startsWith("dropped")));
    }
}
