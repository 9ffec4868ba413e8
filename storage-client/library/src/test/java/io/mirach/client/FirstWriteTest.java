package io.mirach.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.Attachment;
import io.mirach.model.Epoch;
import io.mirach.model.IoLimits;
import io.mirach.model.LayerId;
import io.mirach.model.Lifecycle;
import io.mirach.model.Migration;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeOptions;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class FirstWriteTest {
    private static final VolumeId ID = new VolumeId(1);
    private static final Attachment SOURCE = attachment(4, "old");
    private static final Attachment DESTINATION = attachment(5, "new");
    private static final VolumeAccess MIGRATING =
            VolumeAccess.none(ID)
                    .withAttachments(List.of(SOURCE, DESTINATION))
                    .withMigration(Optional.of(new Migration(1, "old", "new", 1)));

    private final EmbeddedChannel time = new EmbeddedChannel();
    private final List<CompletableFuture<Void>> arrivals = new ArrayList<>();
    private final AttachmentLife life =
            new AttachmentLife(
                    DESTINATION,
                    new Volume(
                            ID,
                            "vm1",
                            1 << 30,
                            Volume.DEFAULT_EXTENT_BYTES,
                            Collections.nCopies(64, new PlacementGroupId(1)),
                            new LayerId(1),
                            Volume.State.AVAILABLE,
                            0,
                            VolumeOptions.DEFAULT,
                            List.of(),
                            Optional.empty(),
                            IoLimits.NONE,
                            Optional.empty(),
                            Optional.empty(),
                            Lifecycle.NEW),
                    1,
                    Optional.empty());
    private final FirstWrite first =
            new FirstWrite(life, DESTINATION, this::arrive, time.eventLoop());

    private static Attachment attachment(long epoch, String gateway) {
        return new Attachment(
                ID,
                new Epoch(epoch),
                Attachment.Mode.READ_WRITE,
                gateway,
                "host",
                "proof",
                Attachment.State.LIVE,
                0,
                "",
                Optional.empty());
    }

    private static VolumeAccess revoking(Attachment which) {
        return MIGRATING.withMigration(Optional.empty()).releasing(which::equals, "");
    }

    private CompletableFuture<Void> arrive() {
        CompletableFuture<Void> answer = new CompletableFuture<>();
        arrivals.add(answer);
        return answer;
    }

    private void refuse(ErrorCode code) {
        arrivals.get(arrivals.size() - 1).completeExceptionally(new MirachException(code, "no"));
        time.advanceTimeBy(1, TimeUnit.SECONDS);
        time.runPendingTasks();
    }

    @Test
    void onlyTheDestinationWaits() {
        assertThat(FirstWrite.mustWait(MIGRATING, DESTINATION)).isTrue();
        assertThat(FirstWrite.mustWait(MIGRATING, SOURCE)).isFalse();
    }

    @Test
    void writesShareOneArrivalAndStartOnceNoGroupAdmitsTheSource() {
        first.learn(MIGRATING);
        assertThat(arrivals).isEmpty();

        List<CompletableFuture<Void>> writes =
                List.of(first.await(new Requester()), first.await(new Requester()));
        assertThat(arrivals).hasSize(1);
        arrivals.get(0).complete(null);
        first.learn(revoking(SOURCE));
        assertThat(writes).noneMatch(CompletableFuture::isDone);

        first.learn(revoking(SOURCE).asAdmitted());
        assertThat(writes).allSatisfy(write -> assertThat(write).isCompleted());
        assertThat(first.mayStart()).isTrue();
    }

    @Test
    void theWriteOfAGuestThatHasDiedAsksNoMore() {
        Requester guest = new Requester();
        CompletableFuture<Void> write = first.await(guest);
        refuse(ErrorCode.TIMEOUT);
        assertThat(arrivals).hasSize(2);

        guest.cancel();
        refuse(ErrorCode.TIMEOUT);

        assertThat(write).isCompletedExceptionally();
        assertThat(arrivals).hasSize(2);
        assertThat(first.await(new Requester())).isNotDone();
        assertThat(arrivals).hasSize(3);
    }

    @Test
    void aWriteFailsIfTheMigrationIsCalledOff() {
        CompletableFuture<Void> write = first.await(new Requester());

        first.learn(revoking(DESTINATION));

        assertThat(write).isCompletedExceptionally();
        assertThat(first.mayStart()).isFalse();
    }

    @Test
    void aRefusedArrivalEndsTheAttachment() {
        CompletableFuture<Void> write = first.await(new Requester());

        refuse(ErrorCode.FENCED);

        assertThat(write).isCompletedExceptionally();
        assertThat(life.endedBy()).isPresent();
    }

    @Test
    void aClusterThatKnowsNoArrivalDoesNotStopTheGuest() {
        CompletableFuture<Void> write = first.await(new Requester());

        refuse(ErrorCode.UNSUPPORTED_VERSION);

        assertThat(write).isCompleted();
    }
}
