package io.mirach.server.store.segment;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.raft.LogSegment;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Segments that are read and given back by several threads. */
class SegmentFilesTest {
    private static final String FAMILY = "pg-1";
    private static final int BYTES = 256 << 10;
    private static final int READERS = 3;
    private static final int SEGMENTS = 400;

    /** Writes over what it is given back, as a log does. */
    private static final LogSegment LOG =
            new LogSegment() {
                @Override
                public long number() {
                    return 0;
                }

                @Override
                public boolean keepAs(Path name) {
                    return false;
                }

                @Override
                public void recycle(List<Path> names) throws IOException {
                    for (Path name : names) {
                        Files.write(name, filled(2), StandardOpenOption.WRITE);
                        Files.delete(name);
                    }
                }
            };

    @TempDir Path root;

    private static byte[] filled(int with) {
        byte[] bytes = new byte[BYTES];
        Arrays.fill(bytes, (byte) with);
        return bytes;
    }

    @Test
    void nobodyReadsWhatIsWrittenOverASegment() throws Exception {
        Path folder = Files.createDirectories(root.resolve(FAMILY));
        byte[] old = filled(1);
        ExecutorService readers = Executors.newFixedThreadPool(READERS);
        try (SegmentFiles files = new SegmentFiles(root, () -> 64)) {
            for (long segment = 0; segment < SEGMENTS; segment++) {
                Files.write(folder.resolve(Long.toString(segment)), old);
                long number = segment;
                List<Future<Integer>> reads = new ArrayList<>();
                for (int i = 0; i < READERS; i++) {
                    reads.add(readers.submit(() -> readUntilItGoes(files, number, old)));
                }
                files.delete(FAMILY, List.of(segment), LOG, gone -> {});
                for (Future<Integer> read : reads) {
                    assertThat(read.get(1, TimeUnit.MINUTES)).isZero();
                }
            }
        } finally {
            readers.shutdownNow();
        }
    }

    @Test
    void droppedGroupsDoNotCountForWhatMayBeOpen() throws Exception {
        int maxOpen = 10;
        try (SegmentFiles files = new SegmentFiles(root, () -> maxOpen)) {
            for (int group = 0; group < 4; group++) {
                String family = "pg-" + group;
                Path folder = Files.createDirectories(root.resolve(family));
                for (int i = 0; i < 3 * maxOpen; i++) {
                    Files.write(folder.resolve(Integer.toString(i)), new byte[1]);
                    files.read(family, i, 0, ByteBuffer.allocate(1));
                }
                assertThat(openFiles()).isEqualTo(maxOpen);
                files.deleteFolder(files.drop(family));
                assertThat(openFiles()).isZero();
            }
        }
    }

    /** How many of the segments this process has open. */
    private long openFiles() throws IOException {
        try (Stream<Path> descriptors = Files.list(Path.of("/proc/self/fd"))) {
            return descriptors.filter(this::isSegment).count();
        }
    }

    private boolean isSegment(Path descriptor) {
        try {
            return Files.readSymbolicLink(descriptor).startsWith(root.toRealPath());
        } catch (IOException e) {
            return false; // Closed since.
        }
    }

    /** A checkpoint and the reclaimer may both find that a segment has no blocks any more. */
    @Test
    void whatTwoThreadsLetGoIsGivenBackAndCountedOnce() throws Exception {
        CountDownLatch givenBack = new CountDownLatch(1);
        CountDownLatch goOn = new CountDownLatch(1);
        List<Path> recycled = new CopyOnWriteArrayList<>();
        LogSegment log =
                new LogSegment() {
                    @Override
                    public long number() {
                        return 7;
                    }

                    @Override
                    public boolean keepAs(Path name) throws IOException {
                        Files.write(name, new byte[1]);
                        return true;
                    }

                    @Override
                    public void recycle(List<Path> names) throws IOException {
                        recycled.addAll(names);
                        givenBack.countDown();
                        try {
                            goOn.await();
                        } catch (InterruptedException e) {
                            throw new IOException(e);
                        }
                        for (Path name : names) {
                            Files.deleteIfExists(name);
                        }
                    }
                };
        ExecutorService threads = Executors.newFixedThreadPool(2);
        try (SegmentFiles files = new SegmentFiles(root, () -> 64)) {
            KeptSegments kept = new KeptSegments(files, FAMILY);
            assertThat(kept.keep(log)).isTrue();
            assertThat(kept.bytes()).isPositive();
            Future<?> first = threads.submit(() -> delete(kept, 7));
            givenBack.await();
            Future<?> second = threads.submit(() -> delete(kept, 7));
            try {
                second.get(10, TimeUnit.SECONDS);
            } finally {
                goOn.countDown();
            }
            first.get(1, TimeUnit.MINUTES);
            assertThat(kept.bytes()).isZero();
            assertThat(recycled).hasSize(1);
        } finally {
            threads.shutdownNow();
        }
    }

    private static void delete(KeptSegments kept, long segment) {
        try {
            kept.delete(List.of(segment), true);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns how often something else was there. */
    private static int readUntilItGoes(SegmentFiles files, long segment, byte[] old) {
        ByteBuffer into = ByteBuffer.allocateDirect(BYTES);
        int wrong = 0;
        while (true) {
            try {
                boolean whole = files.read(FAMILY, segment, 0, into.clear());
                wrong += whole && into.flip().equals(ByteBuffer.wrap(old)) ? 0 : 1;
            } catch (NoSuchFileException e) {
                return wrong;
            }
        }
    }
}
