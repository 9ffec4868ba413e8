package io.mirach.server.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.model.ClusterImage;
import io.mirach.model.Replica;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Trust;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.MirachException;
import io.mirach.raft.LogPosition;
import io.mirach.raft.Members;
import io.mirach.raft.ReplicaStatus;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.MetaGeneration;
import io.mirach.server.metadata.MetaRebuild;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.TrustCommand;
import io.mirach.server.metadata.trust.Security;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SurvivorsTest {
    private static final MetaState STATE = MetaFixtures.secured(3, true);
    private static final ClusterImage MAP = STATE.image().orElseThrow();
    private static final long NOW_MS = 1_800_000_000_000L;

    private final Map<String, Remains> answers = new TreeMap<>();
    private final Map<String, MirachException> silent = new TreeMap<>();
    private final Survivors survivors = new Survivors("node-1", answers, silent);

    /** One of five voters. */
    private void member(int node, long term, long index, Optional<String> damage) {
        Members five =
                new Members(
                        IntStream.rangeClosed(1, 5)
                                .mapToObj(MetaFixtures::dir)
                                .collect(Collectors.toSet()),
                        Set.of(),
                        false);
        ReplicaStatus status =
                new ReplicaStatus(
                        MAP.metaGroupId(),
                        ReplicaStatus.Role.FOLLOWER,
                        term,
                        Optional.empty(),
                        LogPosition.NONE,
                        LogPosition.NONE,
                        -1,
                        0,
                        0,
                        List.of(),
                        five,
                        0);
        answers.put(
                "node-" + node,
                new Remains(
                        MAP.metaGroupId(),
                        List.of(
                                new Remains.Copy(
                                        new Replica("node-" + node, MetaFixtures.dir(node)),
                                        status,
                                        new LogPosition(term, index),
                                        damage)),
                        MAP,
                        Optional.empty()));
    }

    private MetaRebuild order(long nowMs) {
        return survivors.rebuild(Caller.local("root", "node-1"), "recover", nowMs, 0);
    }

    private void requireRefused(String why) {
        assertThatThrownBy(() -> order(NOW_MS)).hasMessageContaining(why);
    }

    @BeforeEach
    void survive() {
        member(1, 2, 90, Optional.empty());
    }

    @Test
    void onlyTheNewestSoundLogIsRecovered() {
        member(2, 3, 80, Optional.empty());
        requireRefused("'node-2' has the newest");
        member(2, 2, 90, Optional.empty());
        assertThat(survivors.requireSurvivor().node()).isEqualTo("node-1");
        member(2, 3, 80, Optional.of("damaged"));
        assertThat(survivors.requireSurvivor().node()).isEqualTo("node-1");
        member(1, 2, 90, Optional.of("damaged"));
        requireRefused("no replica");
    }

    @Test
    void aMajorityIsNotRecovered() {
        member(2, 1, 1, Optional.empty());
        member(3, 1, 1, Optional.empty());
        requireRefused("has a quorum");
    }

    @Test
    void anOlderReleaseAndAnEarlierRecoveryStopIt() {
        UUID next = order(NOW_MS).metaGroupId();
        silent.put("node-2", new MirachException(ErrorCode.UNSUPPORTED_VERSION, ""));
        requireRefused("older release");
        answers.put("node-3", new Remains(next, List.of(), MAP, Optional.empty()));
        requireRefused("recovered already");
    }

    @Test
    void whatOtherNodesKnowCountsAndIsSurpassedWithoutAClock() {
        Security known =
                Security.of(
                        MAP.clusterId(),
                        true,
                        STATE.security().orElseThrow().authority(),
                        Map.of("stolen", Grant.ofNode("node-9")));
        Trust newer =
                known.trust().without((digest, grant) -> true).with("new", Grant.ofNode("node-4"));
        ClusterImage grown =
                MAP.at(1L << 40)
                        .withNodes(
                                ClusterImage.shared(MAP.nodes())
                                        .plus("node-4", MetaFixtures.node(4)));
        answers.put("node-4", new Remains(MAP.metaGroupId(), List.of(), grown, Optional.of(newer)));

        MetaState next =
                order(0).applyTo(
                                MetaFixtures.after(
                                        MetaFixtures.form(), new TrustCommand.Secure(known)),
                                Assertions::fail);

        Security security = next.security().orElseThrow();
        assertThat(security.trust().grants()).containsOnlyKeys("new");
        assertThat(security.revoked()).containsKey("stolen");
        assertThat(next.image().orElseThrow().nodes()).containsKey("node-4");
        assertThat(next.level().inForce()).isEqualTo(MetaRebuild.LEVEL);
        assertThat(next.audit().after(0))
                .extracting(record -> record.event().actor())
                .containsExactly("root");
        assertThat(
                        List.of(
                                next.image().orElseThrow().version(),
                                security.trust().version(),
                                next.counters().nextVolume(),
                                next.counters().nextLayer(),
                                next.counters().nextEpoch(),
                                next.counters().nextAdmission()))
                .allMatch(number -> number > grown.version());
    }

    @Test
    void aRecoveryGoesBeyondOneThatItHasMissed() {
        assertThat(MetaGeneration.of(order(NOW_MS + 60_000).metaGroupId()))
                .isGreaterThan(MetaGeneration.of(order(NOW_MS).metaGroupId()) + 1_000_000)
                .isLessThan(1L << 53);
    }

    @Test
    void aFormerMemberDoesNotActOnceAnyNodeFollowsANewerGroup() {
        Map<String, CompletableFuture<ByteBuf>> asked = new TreeMap<>();
        GenerationWatch watch =
                new GenerationWatch(
                        MAP.metaGroupId(),
                        () -> MAP,
                        (address, opcode, body, timeout) ->
                                asked.computeIfAbsent(address, any -> new CompletableFuture<>()));
        watch.start(true);
        assertThat(watch.isCurrent()).isFalse();
        asked.values().forEach(answer -> answer.completeExceptionally(new IOException("away")));
        assertThat(watch.isCurrent()).isTrue();

        asked.clear();
        watch.tick(true, false);
        GenerationWatch.Followed newer =
                new GenerationWatch.Followed(order(NOW_MS).metaGroupId(), List.of());
        asked.values()
                .forEach(
                        answer ->
                                answer.complete(JsonBody.encode(newer, ByteBufAllocator.DEFAULT)));
        watch.heard(new GenerationWatch.Followed(MAP.metaGroupId(), List.of()));
        assertThat(watch.isCurrent()).isFalse();
        assertThat(watch.followed()).isEqualTo(newer);
    }
}
