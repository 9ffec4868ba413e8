package io.mirach.server.probation;

import static io.mirach.server.probation.LeadingDir.META;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.Opcode;
import io.mirach.server.ManualClock;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.probation.ProbeMessages.Probe;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Of node 1, which leads all groups. */
class ProbationTest {
    private static final Optional<PlacementGroupId> PG1 = Optional.of(new PlacementGroupId(1));
    private static final ClusterImage IMAGE =
            MetaFixtures.after(MetaFixtures.form()).image().orElseThrow();

    @RegisterExtension final ManualClock clock = new ManualClock();

    private final LeadingDir dir = new LeadingDir();
    private boolean awaitsMap = true;
    private Probation probation;

    @BeforeEach
    void start() {
        probation =
                new Probation(
                        new Probation.Node(
                                "node-1",
                                () -> List.of(dir),
                                () -> IMAGE,
                                () -> awaitsMap,
                                () -> false),
                        (address, opcode, body, timeout) -> answer(body),
                        clock.thread());
        probation.atLevel(Probation.LEVEL);
        probation.start();
        clock.passMs(0);
    }

    private CompletableFuture<ByteBuf> answer(ByteBuf probe) {
        return CompletableFuture.completedFuture(
                Unpooled.wrappedBuffer(dir.answerOfFollower(ProbeChannel.take(probe))));
    }

    private void hearLeader() {
        probation.heardLeader("node-2", List.of());
    }

    private void hearVerdict(String prober) {
        hear(prober, Finding.of(dir.id(), Cause.SLOW_ANSWERS, "is slow", 60_000));
    }

    private void hearComplaint() {
        hearComplaint(List.of(PG1.get()));
    }

    private void hearComplaint(List<PlacementGroupId> groups) {
        hear("a gateway", Finding.of(dir.id(), Cause.GATEWAY_CUT, "", 30_000).in(groups));
    }

    private void hear(String source, Finding finding) {
        byte[] probe =
                ProbeMessages.encode(new Probe(source, dir.id(), List.of(finding), false), 0);
        probation
                .handlers()
                .get(Opcode.PROBE)
                .handle(Caller.anyone(""), Unpooled.wrappedBuffer(probe))
                .join()
                .release();
    }

    /** By which its replica stands last in elections, unless it is sound. */
    private Rank rank(Optional<PlacementGroupId> group) {
        return dir.ranks.of(dir.id(), group);
    }

    @Test
    void aDirIsOnProbationUntilItsNodeServesButNotInTheMetaGroup() {
        assertThat(rank(PG1)).isEqualTo(Rank.UNREACHABLE);
        clock.passMs(60_000);
        assertThat(rank(PG1)).isEqualTo(Rank.UNREACHABLE);
        assertThat(rank(Optional.empty())).isEqualTo(Rank.SOUND);
        assertThat(probation.report().own())
                .extracting(Finding::cause)
                .containsExactly(Cause.STARTING);

        awaitsMap = false;
        hearLeader();
        clock.passMs(0);
        assertThat(rank(PG1)).isEqualTo(Rank.SOUND);
        assertThat(probation.report().own()).isEmpty();
        assertThat(probation.report().ageMs()).as("gateways may not have reconnected").isZero();
    }

    @Test
    void aDirThatServesNothingKeepsItsGroupsForThreeSecondsAndTheMetaGroupForLonger() {
        clock.passMs(2_999);
        assertThat(dir.offers).isEmpty();
        clock.passMs(2_000);
        assertThat(dir.offers).containsOnlyKeys(1, 2, 3);
    }

    @Test
    void theSecondProbersVerdictMovesAllGroupsAtOnce() {
        awaitsMap = false;
        hearVerdict("node-2");
        clock.passMs(10_000);
        assertThat(dir.offers).isEmpty();

        hearVerdict("node-3");
        clock.passMs(0);
        assertThat(dir.offers).containsOnlyKeys(META, 1, 2, 3);
    }

    @Test
    void aNodeThatStopsHandsOver() {
        awaitsMap = false;
        hearLeader();

        assertThat(probation.leave()).isCompleted();
        assertThat(dir.offers).containsOnlyKeys(META, 1, 2, 3);
    }

    @Test
    void aComplaintMovesItsGatewaysGroupsAndTheMetaGroupButNotRightAfterAStart() {
        awaitsMap = false;
        clock.passMs(5_000);
        hearComplaint();
        clock.passMs(5_000);
        assertThat(dir.offers).isEmpty();

        hearComplaint();
        clock.passMs(0);
        assertThat(dir.offers).containsOnlyKeys(META, 1);
        clock.passMs(32_000);
        assertThat(rank(PG1)).isEqualTo(Rank.SOUND);
    }

    @Test
    void aHungReadMovesAllGroupsWithoutAWarningToADirThatHasCaughtUp() {
        awaitsMap = false;
        dir.catchingUp.add(MetaFixtures.dir(2));
        dir.pendingRead = Duration.ofMillis(1_400);
        clock.passMs(11_000);
        assertThat(dir.offers).isEmpty();

        dir.pendingRead = Duration.ofMillis(1_500);
        clock.passMs(200);
        assertThat(dir.offers).isEqualTo(Map.of(META, 3, 1, 3, 2, 3, 3, 3));
        assertThat(probation.report().own()).noneMatch(finding -> finding.cause().warns());
    }

    @Test
    void aStalledSyncCostsADirItsGroupsOnlyForAMoment() {
        awaitsMap = false;
        clock.passMs(10_000);
        dir.ofFollowers.add(Finding.of(MetaFixtures.dir(2), Cause.RESTARTED, "", 60_000));
        dir.ofFollowers.add(Finding.of(MetaFixtures.dir(3), Cause.RESTARTED, "", 60_000));
        dir.syncTime = Duration.ofSeconds(1);
        probation.atLevel(Probation.LEVEL - 1);
        clock.passMs(1_000);
        assertThat(probation.report().own()).as("older nodes could not read it").isEmpty();

        probation.atLevel(Probation.LEVEL);
        clock.passMs(200);
        assertThat(dir.offers).containsOnlyKeys(META, 1, 2, 3);

        dir.syncTime = Duration.ZERO;
        clock.passMs(17_000);
        assertThat(rank(PG1)).isEqualTo(Rank.SOUND);
    }

    @Test
    void theComplaintsOfAllGatewaysMakeOneFinding() {
        awaitsMap = false;
        clock.passMs(10_000);
        hearComplaint();
        hearComplaint(List.of(new PlacementGroupId(2)));
        hearComplaint(List.of());

        assertThat(probation.report().own())
                .map(finding -> finding.groups().orElseThrow())
                .containsExactly(List.of(PG1.get(), new PlacementGroupId(2)));
    }

    @Test
    void noGatewayKeepsLeadersOnAStalledDiskByAccusingTheOthers() {
        awaitsMap = false;
        dir.ofFollowers.add(Finding.of(MetaFixtures.dir(2), Cause.GATEWAY_CUT, "", 60_000));
        dir.ofFollowers.add(Finding.of(MetaFixtures.dir(3), Cause.GATEWAY_CUT, "", 60_000));
        dir.pendingRead = Duration.ofSeconds(2);
        clock.passMs(11_000);

        assertThat(dir.offers).containsOnlyKeys(META, 1, 2, 3);
    }
}
