package io.mirach.server.cluster.observation;

import static io.mirach.server.metadata.MetaFixtures.dir;
import static io.mirach.server.metadata.MetaFixtures.node;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.VolumeId;
import io.mirach.protocol.cluster.Complaint;
import io.mirach.server.TestRecords;
import io.mirach.server.metadata.GroupCommand;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.probation.Cause;
import io.mirach.server.probation.Finding;
import io.mirach.server.probation.ProbationReport;
import io.mirach.server.probation.Rank;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class HeardRanksTest {
    private static final PlacementGroupId USED = new PlacementGroupId(1);
    private static final ClusterImage IMAGE =
            MetaFixtures.after(
                            MetaFixtures.form(),
                            new GroupCommand.ActivateGroup(USED),
                            MetaFixtures.create("vm"),
                            new VolumeCommand.VolumeOpened(new VolumeId(1)),
                            MetaFixtures.attach(1, "gw", "proof"))
                    .image()
                    .orElseThrow();

    private long nowNanos;
    private final HeardRanks ranks = new HeardRanks(() -> nowNanos);

    private void beat(int number, long ageMs, List<Finding> own, List<Finding> verdicts) {
        ranks.heard(
                TestRecords.reporting(
                        TestRecords.heartbeat(node(number), List.of(), List.of(), List.of()),
                        new ProbationReport(ageMs, own, verdicts, List.of())));
    }

    private void pass(int seconds, int... nodes) {
        nowNanos += TimeUnit.SECONDS.toNanos(seconds);
        Arrays.stream(nodes).forEach(number -> beat(number, 60_000, List.of(), List.of()));
    }

    private void accuse(String gateway, int... nodes) {
        ranks.heard(
                new Complaint(
                        gateway,
                        Arrays.stream(nodes).mapToObj(n -> node(n).nativeAddress()).toList()),
                IMAGE);
    }

    private void tellsOfComplaint(int number) {
        beat(
                number,
                60_000,
                List.of(Finding.of(dir(number), Cause.GATEWAY_CUT, "", 30_000)),
                List.of());
    }

    @Test
    void onlyANodeThatHasHeardTheComplaintCountsAsRunning() {
        pass(1, 1, 2, 3);
        accuse("gw", 1, 2);
        assertThat(ranks.unreachableFrom("gw")).isEmpty();

        tellsOfComplaint(1);
        assertThat(ranks.unreachableFrom("gw")).containsExactly("node-1");
        assertThat(ranks.isCutFromMost("gw")).isFalse();

        tellsOfComplaint(2);
        assertThat(ranks.isCutFromMost("gw")).isTrue();
        accuse("gw");
        assertThat(ranks.unreachableFrom("gw")).isEmpty();
    }

    @Test
    void aDirThatDidNotTakeOverAGroupGoesLastThereForATerm() {
        ranks.failedToLead(dir(1), Optional.of(USED));
        pass(29);
        assertThat(ranks.ranks().of(dir(1), Optional.of(USED))).isEqualTo(Rank.RETURNING);
        assertThat(ranks.ranks().of(dir(1), Optional.of(new PlacementGroupId(2))))
                .isEqualTo(Rank.SOUND);
        assertThat(ranks.against(node(1))).as("it keeps what it leads").isEmpty();
        pass(1);
        assertThat(ranks.ranks().byDataDir()).isEmpty();
    }

    @Test
    void unregisteredNamesDoNotPileUp() {
        for (int name = 0; name < HeardRanks.UNREGISTERED_BELOW; name++) {
            accuse("gw-" + name, 1);
        }
        accuse("new", 1);
        assertThat(ranks.complains("new")).isFalse();

        pass(12);
        accuse("new", 1);
        assertThat(ranks.complains("new")).isTrue();
    }

    @Test
    void complaintsYieldToProbers() {
        pass(1, 1);
        List<Finding> verdict = List.of(Finding.of(dir(1), Cause.SLOW_ANSWERS, "", 30_000));
        beat(2, 60_000, List.of(), verdict);
        assertThat(ranks.ranks().byDataDir()).as("by one prober").isEmpty();
        beat(3, 60_000, List.of(), verdict);
        accuse("gw", 1);
        tellsOfComplaint(1);

        assertThat(ranks.unreachableFrom("gw")).isEmpty();
    }
}
