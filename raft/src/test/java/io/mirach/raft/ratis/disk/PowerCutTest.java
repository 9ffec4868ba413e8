package io.mirach.raft.ratis.disk;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.raft.DurableFiles;
import io.mirach.raft.PowerCuts;
import io.mirach.testing.Rounds;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.SizeInBytes;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Cuts the power before each sync of the real log, and after each operation. Whichever subset of
 * the unsynced changes survives, the log opens with all that it acknowledged and nothing foreign.
 */
@Tag("slow")
class PowerCutTest {
    private static final int MAX_CHANGES = 9;

    /**
     * The log must hold the entries from {@code first} to {@code last}, and only {@code allowed}.
     */
    private record Moment(PowerCuts.Cut cut, long first, long last, List<LogEntryProto> allowed) {}

    @TempDir Path storageDir;
    @TempDir Path restarted;
    private final Random random = new Random(3);
    private final List<Moment> moments = new CopyOnWriteArrayList<>();
    private final List<LogEntryProto> entries = new ArrayList<>();
    private long first;
    private long acknowledged = -1;
    private Path directory;
    private SegmentedRaftLog log;
    private PowerCuts cuts;

    @BeforeEach
    void begin() throws IOException {
        log = open(storageDir.resolve("group"), new ArrayList<>());
        open(restarted, new ArrayList<>()).close();
        directory = storageDir.resolve("group/current");
        cuts = new PowerCuts(directory, this::note);
    }

    @AfterEach
    void end() throws IOException {
        cuts.close();
        log.close();
    }

    private static SegmentedRaftLog open(Path group, List<LogEntryProto> found) throws IOException {
        RaftStorage storage =
                RaftStorage.newBuilder()
                        .setDirectory(group.toFile())
                        .setOption(RaftStorage.StartupOption.RECOVER)
                        .setStorageFreeSpaceMin(SizeInBytes.valueOf(1))
                        .build();
        storage.initialize();
        RaftProperties properties = new RaftProperties();
        RaftServerConfigKeys.Log.setPurgeGap(properties, 1);
        RaftServerConfigKeys.Log.setPreallocatedSize(properties, SizeInBytes.valueOf(4096));
        RaftServerConfigKeys.Log.setWriteBufferSize(properties, SizeInBytes.valueOf(64 << 10));
        SegmentedRaftLog opened =
                SegmentedRaftLog.newBuilder()
                        .setMemberId(
                                RaftGroupMemberId.valueOf(
                                        RaftPeerId.valueOf("self"), RaftGroupId.randomId()))
                        .setStorage(storage)
                        .setStateMachine(new BaseStateMachine())
                        .setProperties(properties)
                        .build();
        opened.open(-1, found::add);
        return opened;
    }

    private void note(PowerCuts.Cut cut) {
        moments.add(new Moment(cut, first, acknowledged, List.copyOf(entries)));
    }

    /** A new term rolls the segment. */
    private void append(long term, int... commandBytes) throws IOException {
        int from = entries.size();
        for (int bytes : commandBytes) {
            entries.add(WrittenLog.entry(entries.size(), term, bytes, random));
        }
        log.append(entries.subList(from, entries.size())).forEach(CompletableFuture::join);
        acknowledged = entries.size() - 1;
        note(cuts.now());
    }

    private void truncate(int from) throws IOException {
        acknowledged = from - 1;
        log.truncate(from).join();
        entries.subList(from, entries.size()).clear();
        note(cuts.now());
    }

    private void recycleOldest(long lastIndex) throws IOException {
        List<Path> held = RecycledSegments.hold(directory, List.of(first));
        first = lastIndex + 1;
        log.purge(lastIndex).join();
        RecycledSegments.add(directory, held);
        assertThat(storageDir.resolve("recycled")).isNotEmptyDirectory();
    }

    private void requireAllSurvive() throws IOException {
        Path current = restarted.resolve("current");
        for (Moment moment : moments) {
            List<String> changes = moment.cut().changes();
            assertThat(changes).hasSizeLessThanOrEqualTo(MAX_CHANGES);
            for (int subset = 0; subset < 1 << changes.size(); subset += Rounds.of(1, 7)) {
                List<String> survivors = new ArrayList<>();
                for (int i = 0; i < changes.size(); i++) {
                    if ((subset >> i & 1) == 1) {
                        survivors.add(changes.get(i));
                    }
                }
                moment.cut().leave(current, survivors::contains);
                try {
                    LogFiles.verify(current).repair(moment.last());
                    List<LogEntryProto> found = new ArrayList<>();
                    open(restarted, found).close();
                    assertThat(moment.allowed().containsAll(found)).as("no foreign entry").isTrue();
                    assertThat(
                                    found.containsAll(
                                            moment.allowed()
                                                    .subList(
                                                            (int) moment.first(),
                                                            (int) moment.last() + 1)))
                            .as("all acknowledged entries")
                            .isTrue();
                } catch (DamagedException | IOException | AssertionError e) {
                    throw new AssertionError(survivors + " survived of " + changes, e);
                }
            }
        }
    }

    @Test
    void creatingAndRolling() throws IOException {
        // The second entry's header spans two sectors.
        append(1, 485, 700);
        append(1, 700);
        append(2, 700);
        requireAllSurvive();
    }

    @Test
    void truncatingOpenAndClosedSegments() throws IOException {
        append(1, 300, 300);
        append(2, 300);
        append(3, 300, 300);
        moments.clear();
        truncate(4);
        append(4, 600);
        truncate(1);
        append(5, 600);
        truncate(1);
        append(6, 600);
        requireAllSurvive();
    }

    @Test
    void recyclingPastThePageCache() throws IOException {
        try (UncachedWrites unused = UncachedWrites.allow(directory, () -> -1)) {
            append(1, 5000);
            append(2, 100, 4500);
            truncate(2);
            moments.clear();
            recycleOldest(0);
            // Beyond the first page, where the file still has its old entry.
            for (int i = 0; i < 5; i++) {
                append(3, 950);
            }
            recycleOldest(1);
            append(4, 600, 100);
            assertThat(storageDir.resolve("recycled")).isEmptyDirectory();
            truncate(8);
        }
        requireAllSurvive();
    }

    @Test
    void restartingAfterATornEntry() throws Exception {
        append(1, 300);
        append(1, 900);
        log.close();
        Path segment = directory.resolve("log_inprogress_0");
        DurableFiles.truncate(segment, 1024);
        entries.remove(1);
        acknowledged = 0;
        moments.clear();

        LogFiles.verify(directory).repair(-1);
        log = open(directory.getParent(), new ArrayList<>());
        append(1, 700);
        append(2, 100);
        requireAllSurvive();
    }
}
