package io.mirach.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.Attachment;
import io.mirach.model.ClusterLevel;
import io.mirach.model.Epoch;
import io.mirach.model.VolumeId;
import io.mirach.model.trust.Sha256;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.cluster.AttachRequest;
import io.mirach.protocol.cluster.GatewayRun;
import io.mirach.server.cluster.observation.GatewayRuns;
import io.mirach.server.metadata.AccessCommand;
import io.mirach.server.metadata.DirectMetaLog;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.VolumeCommand;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A gateway holds a volume at one place, and its secret turns up at another. */
class ResumptionsTest {
    private static final VolumeId VOLUME = new VolumeId(1);
    private static final String FIRST = "a";
    private static final String OTHER = "b";

    private long nanos;
    private int level = ClusterLevel.NEWEST;
    private final GatewayRuns runs = new GatewayRuns(() -> nanos);
    private final AttachmentTerms terms =
            new AttachmentTerms(AttachmentTerms.DEFAULT_TERM, () -> nanos);
    private final DirectMetaLog log =
            new DirectMetaLog(
                    MetaFixtures.after(
                            MetaFixtures.form(),
                            MetaFixtures.create("vm1"),
                            new VolumeCommand.VolumeOpened(VOLUME)),
                    state -> terms.observe(state.image().orElseThrow()));

    private MetaCommand attaching(String place) {
        AttachRequest request =
                new AttachRequest(
                        "vm1",
                        Attachment.Mode.READ_WRITE,
                        "gw",
                        "host",
                        "secret",
                        false,
                        0,
                        ClusterLevel.TOLD,
                        Optional.of(place),
                        Optional.empty());
        List<Epoch> over =
                new Resumptions(runs, terms)
                        .over(request, log.state().image().orElseThrow().accessTo(VOLUME));
        return new AccessCommand.Attach(
                VOLUME,
                request.mode(),
                "gw",
                "host",
                Resumptions.proof(request.ownerSecret(), request.place().filter(any -> level >= 4)),
                false,
                0,
                over,
                0);
    }

    private ErrorCode attach(String place) {
        try {
            return log.log(attaching(place)).code();
        } catch (MirachException e) {
            return e.code();
        }
    }

    private boolean announce(int afterSeconds, String place, long... epochs) {
        nanos += TimeUnit.SECONDS.toNanos(afterSeconds);
        return runs.heard(
                MetaFixtures.gateway("gw"),
                new GatewayRun(
                        place,
                        LongStream.of(epochs)
                                .mapToObj(epoch -> new GatewayRun.Served(new Epoch(epoch), 1))
                                .toList(),
                        List.of()));
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 4})
    void theFirstHolderKeepsItsVolumeAndMayRestart(int inForce) {
        level = inForce;
        attach(FIRST);
        announce(1, FIRST, 1);

        assertThat(announce(1, OTHER)).as("speaks for the gateway").isFalse();
        assertThat(attach(OTHER)).isEqualTo(ErrorCode.VOLUME_NOT_READY);
        assertThat(announce(1, FIRST, 1)).isTrue();
        assertThat(attach(OTHER)).isEqualTo(ErrorCode.VOLUME_IN_USE);
        assertThat(runs.twins("gw")).hasSize(2);

        announce(1, FIRST);
        assertThat(attach(OTHER)).isEqualTo(ErrorCode.VOLUME_IN_USE);
        assertThat(attach(FIRST)).isEqualTo(ErrorCode.OK);
    }

    @Test
    void aKnownCopyWaitsOutTheTermOfASilentHolder() {
        attach(FIRST);
        announce(1, OTHER);
        announce(1, FIRST, 1);
        announce(1, OTHER);

        announce(20, OTHER);
        assertThat(attach(OTHER)).isEqualTo(ErrorCode.VOLUME_IN_USE);
        announce(10, OTHER);
        assertThat(attach(OTHER)).isEqualTo(ErrorCode.OK);
    }

    @Test
    void aRebootedMachineIsNoTwinAndResumesLongBeforeTheTermEnds() {
        attach(FIRST);
        announce(0, FIRST, 1);
        announce(4, OTHER);
        announce(3, OTHER);
        assertThat(runs.twins("gw")).isEmpty();

        assertThat(announce(3, OTHER)).isTrue();
        assertThat(attach(OTHER)).isEqualTo(ErrorCode.OK);
    }

    @Test
    void aLeaderThatHasHeardNobodyKnowsTheHolder() {
        attach(FIRST);
        nanos += TimeUnit.HOURS.toNanos(1);
        terms.begin();

        assertThat(attach(OTHER)).isEqualTo(ErrorCode.VOLUME_NOT_READY);
        assertThat(attach(FIRST)).isEqualTo(ErrorCode.OK);
    }

    @Test
    void ofTwoThatAskAtOnceTheLogRefusesTheSecond() {
        MetaCommand second = attaching(OTHER);
        attach(FIRST);

        assertThat(log.log(second).code()).isEqualTo(ErrorCode.VOLUME_IN_USE);
    }

    @Test
    void anAttachmentOfLevelThreeHasNoPlaceAndIsResumedAfterTheRaise() {
        level = 3;
        attach(FIRST);
        assertThat(log.state().image().orElseThrow().attachments())
                .map(Attachment::ownerProofSha256)
                .containsExactly(Sha256.ofText("secret"));

        level = 4;
        assertThat(attach(FIRST)).isEqualTo(ErrorCode.OK);
    }
}
