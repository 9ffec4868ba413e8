package io.mirach.raft.ratis.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.testing.Rounds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogOutputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Segments that are written over old ones, as power cuts, kills and bad disks leave them. */
@Tag("slow")
class RecycledSegmentsTest {
    private static final int ENTRIES = 5;
    private static final int SECTOR = 512;
    private static final int PAGE = 4096;

    @TempDir Path storageDir;
    private Path directory;
    private Path kept;
    private final Random random = new Random(11);

    @BeforeEach
    void folders() throws IOException {
        directory = Files.createDirectories(storageDir.resolve("group").resolve("current"));
        kept = Files.createDirectories(storageDir.resolve("kept"));
        new RecycledSegments(storageDir).clear();
    }

    /**
     * Writes a segment, and syncs it after each entry.
     *
     * @return what the file has after each sync: with no entry, with one, and so on
     */
    private List<byte[]> write(Path file, long start, int commandBytes) throws IOException {
        List<byte[]> states = new ArrayList<>();
        try (SegmentedRaftLogOutputStream out =
                new SegmentedRaftLogOutputStream(
                        file.toFile(), false, 8 << 20, 4096, ByteBuffer.allocate(2 << 20))) {
            states.add(Files.readAllBytes(file));
            for (int i = 0; i < ENTRIES; i++) {
                out.write(WrittenLog.entry(start + i, 1, commandBytes, random));
                out.flush();
                states.add(Files.readAllBytes(file));
            }
        }
        return states;
    }

    private void recycle(Path... files) throws IOException {
        new NamedSegment(directory, 0).recycle(List.of(files));
    }

    private int recycled() throws IOException {
        try (Stream<Path> files = Files.list(storageDir.resolve("recycled"))) {
            return (int) files.count();
        }
    }

    /** A segment in the place of one that had entries of some size. */
    private List<byte[]> overOld(int oldBytes, int newBytes) throws IOException {
        Path old = kept.resolve("old");
        write(old, 0, oldBytes);
        recycle(old);
        assertThat(recycled()).isOne();
        List<byte[]> states = write(directory.resolve("log_inprogress_0"), 0, newBytes);
        assertThat(recycled()).isZero();
        assertThat(states.get(0).length).isEqualTo(SectorSums.FILE_BYTES);
        return states;
    }

    private long verifiedAndRepaired(byte[] content) throws IOException, DamagedException {
        Files.write(directory.resolve("log_inprogress_0"), content);
        LogFiles log = LogFiles.verify(directory);
        log.repair(-1);
        assertThat(WrittenLog.entriesReadByRatis(directory)).isEqualTo((int) log.last() + 1);
        return log.last() + 1;
    }

    @Test
    void allThatWasSyncedIsThere() throws Exception {
        for (int oldBytes : new int[] {100, 5000, 1 << 20}) {
            List<byte[]> states = overOld(oldBytes, 3000);
            for (int synced = 0; synced <= ENTRIES; synced++) {
                assertThat(verifiedAndRepaired(states.get(synced))).isEqualTo(synced);
            }
            Files.delete(directory.resolve("log_inprogress_0"));
        }
    }

    @Test
    void segmentThatWasOnlyBegunIsEmpty() throws Exception {
        Path old = kept.resolve("old");
        write(old, 0, 3000);
        recycle(old);
        Path segment = directory.resolve("log_inprogress_0");
        assertThat(RecycledSegments.take(segment)).isTrue();
        assertThat(verifiedAndRepaired(Files.readAllBytes(segment))).isZero();
    }

    @Test
    void whatWasNotSyncedIsCutWhicheverSectorsReachedTheDisk() throws Exception {
        List<byte[]> states = overOld(4000, 3000);
        for (int run = 0; run < Rounds.of(60, 6); run++) {
            int synced = random.nextInt(ENTRIES);
            byte[] before = states.get(synced);
            byte[] torn = states.get(synced + 1 + random.nextInt(ENTRIES - synced)).clone();
            for (int at = 0; at < 5 * PAGE; at += SECTOR) {
                if (random.nextInt(3) == 0) {
                    System.arraycopy(before, at, torn, at, SECTOR);
                }
            }
            assertThat(verifiedAndRepaired(torn))
                    .as("run %d", run)
                    .isBetween((long) synced, (long) ENTRIES);
        }
    }

    @Test
    void lostFirstPageIsTornOnlyIfAnOlderReleaseRecycledTheFile() throws Exception {
        byte[] content = overOld(4000, 3000).get(ENTRIES);
        Arrays.fill(content, 0, PAGE, (byte) 0);
        assertThatThrownBy(() -> verifiedAndRepaired(content)).isInstanceOf(DamagedException.class);

        // That release cleared the whole page, so its first two sectors have the same sum.
        int tableBytes = (content.length - RecycledSegments.SEGMENT_BYTES) / 2;
        ByteBuffer table = ByteBuffer.wrap(content).slice(content.length - tableBytes, tableBytes);
        table.putInt(0, table.getInt(Integer.BYTES));
        int checksumAt = tableBytes - PAGE + 16;
        CRC32C checksum = new CRC32C();
        checksum.update(table.slice(0, checksumAt));
        table.putInt(checksumAt, (int) checksum.getValue());
        assertThat(verifiedAndRepaired(content)).isZero();
    }

    @Test
    void whatAKillLeftIsCut() throws Exception {
        List<byte[]> states = overOld(9000, 6000);
        for (int synced = 0; synced < ENTRIES; synced++) {
            for (int written = 0; written < 9 * PAGE; written += Rounds.of(1, 4) * PAGE) {
                byte[] torn = states.get(synced).clone();
                System.arraycopy(states.get(ENTRIES), 0, torn, 0, written);
                assertThat(verifiedAndRepaired(torn))
                        .as("%d synced, and %d bytes written", synced, written)
                        .isBetween((long) synced, (long) ENTRIES);
            }
        }
    }

    @Test
    void noFlippedBitIsTakenForATornEntry() throws Exception {
        byte[] whole = overOld(400, 300).get(ENTRIES);
        int end = 8 + ENTRIES * WrittenLog.bytes(WrittenLog.entry(0, 1, 300, random));
        for (int bit = 0; bit < end * 8; bit += Rounds.of(97, 997)) {
            byte[] damaged = whole.clone();
            damaged[bit / 8] ^= (byte) (1 << bit % 8);
            Files.write(directory.resolve("log_inprogress_0"), damaged);
            assertThatThrownBy(() -> LogFiles.verify(directory))
                    .as("bit %d of byte %d", bit % 8, bit / 8)
                    .isInstanceOf(DamagedException.class);
        }
    }

    /** An old entry may begin right where the new ones end, and have the index that comes next. */
    @Test
    void whatTheSegmentHadBeforeIsNoEntry() throws Exception {
        LogEntryProto sample = WrittenLog.entry(0, 1, 4000, random);
        int commandBytes = 4000 + PAGE - 8 - WrittenLog.bytes(sample);
        List<byte[]> states = overOld(commandBytes, commandBytes);
        byte[] one = states.get(1);
        assertThat(EntryFrame.at(one, PAGE, one.length))
                .matches(EntryFrame::intact)
                .returns(1L, EntryFrame::index);
        assertThat(verifiedAndRepaired(one)).isEqualTo(1);
    }

    /** The process may die after a segment was closed, and before it is renamed. */
    @Test
    void closedSegmentThatStillHasTheNameOfAnOpenOneIsWhole() throws Exception {
        Path segment = directory.resolve("log_inprogress_0");
        for (int use = 0; use < 5; use++) {
            write(segment, 0, 3000 - 500 * use);
            assertThat(verifiedAndRepaired(Files.readAllBytes(segment))).isEqualTo(ENTRIES);
            write(segment, 0, 3000 - 500 * use);
            Path old = kept.resolve("old");
            Files.move(segment, old);
            recycle(old);
            assertThat(recycled()).isOne();
        }
    }

    @Test
    void segmentWhoseOldContentIsUnknownIsDamaged() throws Exception {
        byte[] content = overOld(4000, 3000).get(2);
        for (int at = RecycledSegments.SEGMENT_BYTES; at < content.length; at += PAGE) {
            content[at] ^= 1;
        }
        assertThatThrownBy(() -> verifiedAndRepaired(content)).isInstanceOf(DamagedException.class);
    }

    @Test
    void closedSegmentIsReadAsAnyOther() throws Exception {
        overOld(4000, 3000);
        Files.move(directory.resolve("log_inprogress_0"), directory.resolve("log_0-4"));
        LogFiles log = LogFiles.verify(directory);
        log.repair(-1);
        assertThat(log.last()).isEqualTo(4);
        assertThat(WrittenLog.entriesReadByRatis(directory)).isEqualTo(ENTRIES);
    }

    @Test
    void segmentWithAnotherNameIsLeftAlone() throws Exception {
        Path old = kept.resolve("old");
        write(old, 0, 3000);
        byte[] content = Files.readAllBytes(old);
        Path other = Files.createLink(storageDir.resolve("other"), old);
        recycle(old);
        assertThat(recycled()).isZero();
        assertThat(old).doesNotExist();
        assertThat(Arrays.equals(Files.readAllBytes(other), content)).isTrue();
    }

    @Test
    void segmentThatTheLogDropsIsRecycled() throws Exception {
        write(directory.resolve("log_0-4"), 0, 3000);
        write(directory.resolve("log_5-9"), 5, 3000);
        Files.createLink(kept.resolve("5"), directory.resolve("log_5-9"));
        List<Path> held = RecycledSegments.hold(directory, List.of(0L, 5L, 10L));
        assertThat(held).as("neither one that the store keeps, nor one that is gone").hasSize(1);
        Files.delete(directory.resolve("log_0-4"));
        RecycledSegments.add(directory, held);
        assertThat(recycled()).isOne();
        assertThat(RecycledSegments.take(directory.resolve("log_inprogress_10"))).isTrue();
    }

    @Test
    void segmentThatTheLogDidNotDropIsLeftAlone() throws Exception {
        Path segment = directory.resolve("log_0-4");
        write(segment, 0, 3000);
        byte[] content = Files.readAllBytes(segment);
        RecycledSegments.add(directory, RecycledSegments.hold(directory, List.of(0L)));
        assertThat(recycled()).isZero();
        assertThat(Arrays.equals(Files.readAllBytes(segment), content)).isTrue();
    }

    /** The second one is gone, so it cannot be moved. */
    @Test
    void nothingIsLeftWhereRecyclingFailsHalfWay() throws Exception {
        Path old = kept.resolve("old");
        write(old, 0, 3000);
        assertThatThrownBy(() -> recycle(old, kept.resolve("gone")))
                .isInstanceOf(NoSuchFileException.class);
        assertThat(recycled()).isZero();

        write(directory.resolve("log_0-4"), 0, 3000);
        write(directory.resolve("log_5-9"), 5, 3000);
        List<Path> held = RecycledSegments.hold(directory, List.of(0L, 5L));
        Files.delete(held.get(0));
        assertThatThrownBy(() -> RecycledSegments.add(directory, held))
                .isInstanceOf(NoSuchFileException.class);
        assertThat(recycled()).isZero();
    }

    @Test
    void segmentThatWasCutIsDeleted() throws Exception {
        Path old = kept.resolve("old");
        write(old, 0, 3000);
        Files.write(old, new byte[5000]);
        recycle(old);
        assertThat(recycled()).isZero();
        assertThat(old).doesNotExist();
    }

    @Test
    void earlierProcessesSegmentsAreDeleted() throws Exception {
        Path old = kept.resolve("old");
        write(old, 0, 3000);
        recycle(old);
        ReplicaFiles.open(storageDir);
        assertThat(recycled()).isZero();
    }
}
