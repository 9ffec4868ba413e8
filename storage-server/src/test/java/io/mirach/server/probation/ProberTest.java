package io.mirach.server.probation;

import static io.mirach.server.probation.ProbingNodes.LOST;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.server.probation.ProbePath.Network;
import io.mirach.server.probation.ProbingNodes.Wire;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Faults are at node 0. */
@Tag("slow")
class ProberTest {
    private static final double QUICK_MS = 0.3;

    private final long seed = Long.getLong("mirach.seed", 1);
    private ProbingNodes cluster;

    @BeforeEach
    void probeForAWhile() {
        cluster = new ProbingNodes(seed, false);
        cluster.pass(20);
    }

    private void fault(Wire onItsPaths) {
        cluster.wire =
                (from, to, network, bytes) ->
                        from == 0 || to == 0
                                ? onItsPaths.millis(from, to, network, bytes)
                                : QUICK_MS;
    }

    private void heal() {
        fault((from, to, network, bytes) -> QUICK_MS);
    }

    private void assertConvictedWithin(int seconds, Cause cause) {
        assertThat(cluster.within(seconds, now -> now.causes(0).contains(cause))).isTrue();
        assertThat(
                        cluster.within(
                                60,
                                now ->
                                        now.causes(0).isEmpty()
                                                || !now.causes(1).isEmpty()
                                                || !now.causes(2).isEmpty()))
                .as("it is released, or another node is convicted")
                .isFalse();
    }

    private void assertNobodyIsSuspected(int seconds) {
        assertThat(cluster.within(seconds, ProbingNodes::anyIsOnProbation)).isFalse();
    }

    private double secondsUntilRelease() {
        assertThat(cluster.within(10, ProbingNodes::anyIsOnProbation)).isTrue();
        double begun = cluster.seconds();
        assertThat(cluster.within(1000, now -> !now.anyIsOnProbation())).isTrue();
        return cluster.seconds() - begun;
    }

    private void beSilent(int seconds) {
        fault((from, to, network, bytes) -> LOST);
        cluster.pass(seconds);
        heal();
    }

    @Test
    void aNodeWithoutTheClientNetworkHearsOfItOnTheOther() {
        fault((from, to, network, bytes) -> network == Network.CLIENT ? LOST : QUICK_MS);
        assertConvictedWithin(7, Cause.CUT_OFF);
        assertThat(cluster.nodes.get(0).findings().get(0).evidence())
                .matches("gave no answer on client-0 for \\d+ s, though it answered on raft-0");
    }

    private boolean findsItselfCut(int node, int seconds) {
        return cluster.within(seconds, now -> now.nodes.get(node).prober.ownCut().isPresent());
    }

    @Test
    void aNodeThatCanOpenNoConnectionsFindsThatItself() {
        fault(
                (from, to, network, bytes) ->
                        from == 0 && network == Network.CLIENT ? LOST : QUICK_MS);
        assertThat(findsItselfCut(0, 9)).isTrue();
        assertThat(findsItselfCut(1, 30)).isFalse();
        assertThat(cluster.nodes.get(0).prober.ownCut())
                .contains("reached no other node on the client network");

        heal();
        cluster.pass(7);
        assertThat(findsItselfCut(0, 30)).isFalse();
    }

    @Test
    void aNodeThatMissesOneOtherDoesNotBlameItself() {
        fault((from, to, network, bytes) -> network == Network.CLIENT ? LOST : QUICK_MS);
        assertThat(findsItselfCut(1, 30)).isFalse();
    }

    @Test
    void anIdleLinkOfAHundredMegabitsIsFound() {
        fault((from, to, network, bytes) -> QUICK_MS + 2 * 8 * bytes / 1e5);
        assertConvictedWithin(25, Cause.SLOW_ANSWERS);
    }

    @Test
    void aLinkOfAHundredMegabitsIsFoundSoonAmongBusyCores() {
        cluster.nodes.forEach(node -> node.bytesPerSecond = 5 << 20);
        cluster.wire =
                (from, to, network, bytes) ->
                        cluster.random.nextExponential() * 5
                                + (from == 0 || to == 0 ? 2 * 8 * bytes / 1e5 : 0);

        assertConvictedWithin(15, Cause.SLOW_ANSWERS);
    }

    @Test
    void aLinkThatLosesAFifthOfTheProbesPacketsIsFound() {
        fault((from, to, network, bytes) -> cluster.random.nextInt(5) == 0 ? 200 : QUICK_MS);
        assertConvictedWithin(20, Cause.SLOW_ANSWERS);
    }

    @Test
    void oneBadPathConvictsNobody() {
        fault((from, to, network, bytes) -> from == 1 || to == 1 ? LOST : QUICK_MS);
        assertNobodyIsSuspected(60);
    }

    @Test
    void aPauseEveryHalfMinuteIsNoFault() {
        for (int pause = 0; pause < 10; pause++) {
            double end = cluster.seconds() + 1.5;
            fault(
                    (from, to, network, bytes) ->
                            Math.max(QUICK_MS, 1000 * (end - cluster.seconds())));
            assertNobodyIsSuspected(30);
        }
    }

    @Test
    void whereAllAreOverloadedNobodyIsSuspected() {
        cluster.wire = (from, to, network, bytes) -> cluster.random.nextExponential() * 40;
        assertNobodyIsSuspected(300);
    }

    /** As measured where four nodes and 200 guests share two cores. */
    @Test
    void amongOverloadedNodesOneHasToBeFarSlowerOrSilentForLonger() {
        cluster.wire = (from, to, network, bytes) -> to == 0 ? 380 : 35;
        assertNobodyIsSuspected(120);

        cluster.wire = (from, to, network, bytes) -> 300;
        cluster.pass(20);
        cluster.wire =
                (from, to, network, bytes) -> to == 0 && network != Network.CLIENT ? 4000 : 300;
        assertNobodyIsSuspected(60);

        cluster.wire = (from, to, network, bytes) -> to == 0 ? 900 : 35;
        assertConvictedWithin(25, Cause.SLOW_ANSWERS);
    }

    @Test
    void aProberThatWasCutOffItselfHoldsNothingAgainstThePeerThatAnswersLast() {
        fault((from, to, network, bytes) -> LOST);
        cluster.pass(10);
        for (int peer = 1; peer < 3; peer++) {
            int reached = peer;
            fault((from, to, network, bytes) -> from + to <= reached ? QUICK_MS : LOST);
            cluster.pass(0.3);
        }
        cluster.pass(12);

        assertThat(cluster.nodes.get(0).prober.verdicts()).isEmpty();
    }

    @Test
    void aNodeWithAHotGroupIsBusyAndNotSlow() {
        cluster.nodes.forEach(
                node -> node.bytesPerSecond = node.number == 0 ? 200 << 20 : 100 << 20);
        fault((from, to, network, bytes) -> 50);
        assertNobodyIsSuspected(60);

        fault((from, to, network, bytes) -> network == Network.CLIENT ? LOST : 50);
        assertConvictedWithin(7, Cause.CUT_OFF);
    }

    @Test
    void theOnlyBusyNodeIsSlowIfItsRateDoesNotExplainItsDelay() {
        cluster.nodes.get(0).bytesPerSecond = 5 << 20;
        fault((from, to, network, bytes) -> 20);
        assertNobodyIsSuspected(60);

        fault((from, to, network, bytes) -> 50);
        assertConvictedWithin(10, Cause.SLOW_ANSWERS);
    }

    @Test
    void noRateExplainsLongPauses() {
        cluster.nodes.get(0).bytesPerSecond = 200 << 20;
        fault((from, to, network, bytes) -> 300);
        assertConvictedWithin(12, Cause.SLOW_ANSWERS);
    }

    @Test
    void delaysUnderALoadThatHasEndedDoNotCount() {
        cluster.nodes.get(0).bytesPerSecond = 200 << 20;
        fault((from, to, network, bytes) -> 90);
        assertNobodyIsSuspected(30);

        cluster.nodes.get(0).bytesPerSecond = 0;
        fault((from, to, network, bytes) -> QUICK_MS);
        assertNobodyIsSuspected(30);
    }

    @Test
    void delaysUnderALoadThatFellAndThenEndedDoNotCount() {
        for (int run = 0; run < 10; run++) {
            cluster = new ProbingNodes(1 + run, false);
            cluster.pass(20);
            cluster.nodes.get(0).bytesPerSecond = 20 << 20;
            cluster.wire =
                    (from, to, network, bytes) ->
                            to == 0 ? cluster.random.nextExponential() * 50 : QUICK_MS;
            assertNobodyIsSuspected(12);

            cluster.nodes.get(0).bytesPerSecond = 18 << 20;
            assertNobodyIsSuspected(9);

            cluster.nodes.get(0).bytesPerSecond = 0;
            heal();
            assertNobodyIsSuspected(20);
        }
    }

    @Test
    void aDistantZoneIsNotSlowUntilItGetsSlower() {
        cluster = new ProbingNodes(seed, true);
        fault((from, to, network, bytes) -> 15 + bytes / 5e3);
        assertNobodyIsSuspected(120);

        fault((from, to, network, bytes) -> 60 + bytes / 5e3);
        assertConvictedWithin(10, Cause.SLOW_ANSWERS);
    }

    @Test
    void aNodeMayBeSlowForHalfAMinuteAfterItsRestart() {
        cluster.nodes.get(0).restart();
        fault((from, to, network, bytes) -> 50);
        assertNobodyIsSuspected(32);
        assertConvictedWithin(12, Cause.SLOW_ANSWERS);
    }

    @Test
    void nodesThatStartedTogetherAreComparedSooner() {
        cluster = new ProbingNodes(seed, false);
        cluster.nodes.forEach(ProbingNodes.Node::restart);
        fault((from, to, network, bytes) -> 50);
        assertNobodyIsSuspected(12);
        assertConvictedWithin(12, Cause.CATCHING_UP);
        assertThat(cluster.causes(0)).containsExactly(Cause.SLOW_ANSWERS);
    }

    @Test
    void aNodeThatIsSlowWhileItCatchesUpLeadsNothingButEarnsNeitherWarningNorTerm() {
        cluster.nodes.get(0).backfilled = true;
        fault((from, to, network, bytes) -> 50);
        assertConvictedWithin(15, Cause.CATCHING_UP);
        assertThat(cluster.causes(0)).noneMatch(Cause::warns);

        heal();
        assertThat(secondsUntilRelease()).isLessThan(16);
    }

    @Test
    void aRefusalGivesNoEvidence() {
        cluster.nodes.get(0).refuses = true;
        fault((from, to, network, bytes) -> 50);
        cluster.pass(60);
        assertThat(cluster.nodes.get(1).prober.verdicts()).isEmpty();
    }

    @Test
    void aNodeThatRefusesAfterASilenceCountsAsRestarted() {
        beSilent(8);
        cluster.nodes.get(0).refuses = true;
        cluster.pass(8);
        assertThat(cluster.nodes.get(1).prober.verdicts()).isEmpty();
    }

    @Test
    void aNodeThatServesOutItsTermRanksAboveOneWhoseFaultGoesOn() {
        fault((from, to, network, bytes) -> 50);
        assertConvictedWithin(25, Cause.SLOW_ANSWERS);
        assertThat(rank()).isEqualTo(Rank.SLOW);
        heal();
        cluster.pass(20);
        assertThat(rank()).isEqualTo(Rank.RETURNING);
    }

    /** Only large probes show such a link, and among three nodes each has one to compare with. */
    @Test
    void aSlowLinkIsFoundWhileAnotherNodeServesOutItsTerm() {
        for (int soundSeconds : List.of(40, 10)) {
            cluster.wire = (from, to, network, bytes) -> from == 1 || to == 1 ? LOST : QUICK_MS;
            cluster.pass(6);
            heal();
            cluster.pass(soundSeconds);
        }
        fault((from, to, network, bytes) -> QUICK_MS + 8 * bytes / 2e4);

        assertThat(cluster.within(25, now -> now.causes(0).contains(Cause.SLOW_ANSWERS))).isTrue();
        assertThat(cluster.causes(1)).containsExactly(Cause.WAS_SILENT);
    }

    /** Their probes give no samples yet, so the suspect has to be compared with the others. */
    @Test
    void aSlowLinkIsProbedBesideNodesThatHaveNotJustRestarted() {
        cluster = new ProbingNodes(seed, 5, false);
        cluster.pass(20);
        fault((from, to, network, bytes) -> 50);
        cluster.nodes.get(1).restart();
        cluster.nodes.get(2).restart();
        cluster.pass(5);
        int[] probes = new int[5];
        cluster.wire =
                (from, to, network, bytes) -> {
                    probes[to] += from == 4 ? 1 : 0;
                    return from == 0 || to == 0 ? 50 : QUICK_MS;
                };
        cluster.pass(10);

        assertThat(probes[3]).isGreaterThan(probes[0] / 2);
    }

    private Rank rank() {
        return Ranks.of(cluster.nodes.get(0).findings()).of(new UUID(0, 0), Optional.empty());
    }

    @Test
    void eachRelapseDoublesTheTerm() {
        for (int term : List.of(30, 60)) {
            beSilent(6);
            assertThat(secondsUntilRelease()).isBetween(term - 4.0, term + 4.0);
            cluster.pass(10);
        }
    }

    @Test
    void aNodeThatComesAndGoesStaysOnProbation() {
        beSilent(5);
        cluster.pass(15);
        for (int time = 0; time < 5; time++) {
            beSilent(5);
            assertThat(cluster.within(15, now -> now.causes(0).isEmpty())).isFalse();
        }
    }

    @Test
    void oneRestartIsFreeAndSoAreThoseInMaintenance() {
        ProbingNodes.Node node = cluster.nodes.get(0);
        for (boolean maintained : List.of(false, true, true, false)) {
            node.maintained = maintained;
            beSilent(8);
            node.restart();
            cluster.pass(10);
            assertThat(cluster.causes(0))
                    .isEqualTo(node.run < 4 ? List.of() : List.of(Cause.RESTARTED));
        }
    }

    @Test
    void idleProbesOfADiskTakeLessThanAMegabit() {
        cluster.sentBytes = 0;
        cluster.pass(300);
        // There and back, and with a third prober.
        assertThat(cluster.sentBytes * 8.0 * 2 * 3 / 2 / 3 / 300).isLessThan(1e6);
    }
}
