package io.mirach.raft.ratis;

import static io.mirach.raft.ratis.TestCluster.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.raft.ratis.TestCluster.Node;
import io.mirach.raft.ratis.peer.VoteGuard;
import java.io.File;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import org.apache.ratis.server.impl.EarlyElection;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A host closes while a vote is about to be written. */
class CloseAmidVoteIT {
    private static final Duration NEVER = Duration.ofHours(1);

    @TempDir Path directory;

    @Test
    void aClosedCandidateChangesNoFile() throws Exception {
        closeAmidVote(0);
    }

    @Test
    void aClosedVoterChangesNoFile() throws Exception {
        closeAmidVote(1);
    }

    private void closeAmidVote(int closed) throws Exception {
        try (TestCluster cluster =
                new TestCluster(directory, 2, each -> TestCluster.withTimes(each, NEVER, NEVER))) {
            UUID group = cluster.createGroup();
            Node node = cluster.nodes.get(closed);
            FutureTask<List<String>> closing =
                    new FutureTask<>(
                            () -> {
                                node.stop();
                                return files(node, group);
                            });
            Object lock = fileLock(node, group);
            synchronized (lock) {
                EarlyElection.stand(cluster.nodes.get(0).replica(group), () -> true);
                await().atMost(PATIENCE).until(() -> isAwaited(lock));
                Thread closer = new Thread(closing);
                closer.start();
                closer.join(1000); // Time for a close that does not wait.
            }
            List<String> atClose = closing.get();
            await().atMost(PATIENCE).until(() -> !isAwaited(lock));
            synchronized (lock) {
                assertThat(files(node, group)).isEqualTo(atClose);
            }
        }
    }

    private static List<String> files(Node node, UUID group) {
        File[] files = node.logDirectory(group).toFile().listFiles();
        return Arrays.stream(files)
                .map(file -> file.getName() + " " + file.lastModified())
                .sorted()
                .toList();
    }

    private static Object fileLock(Node node, UUID group) throws ReflectiveOperationException {
        VoteGuard guard = ((MixedReplica) node.host.copyControl(group).orElseThrow()).guard();
        Field field = VoteGuard.class.getDeclaredField("fileLocks");
        field.setAccessible(true);
        Object[] locks = (Object[]) field.get(guard);
        return locks[Math.floorMod(group.hashCode(), locks.length)];
    }

    private static boolean isAwaited(Object lock) {
        return Arrays.stream(ManagementFactory.getThreadMXBean().dumpAllThreads(false, false, 0))
                .map(ThreadInfo::getLockInfo)
                .filter(Objects::nonNull)
                .anyMatch(info -> info.getIdentityHashCode() == System.identityHashCode(lock));
    }
}
