package io.mirach.server.metadata;

import static io.mirach.model.Attachment.Mode.READ_WRITE;
import static io.mirach.protocol.ErrorCode.OK;
import static io.mirach.protocol.ErrorCode.STALE_REVISION;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.ClusterLevel;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RevisionsTest {
    private static final VolumeId VM = new VolumeId(1);
    private static final String HOST = "nqn.one";
    private static final MetaCommand ORDER =
            MetaFixtures.orderHost(VM, HOST, READ_WRITE, false, "a");
    private static final MetaCommand WITHDRAW = new HostCommand.Withdraw(VM, HOST);

    private final Tenancy cluster = new Tenancy();
    private long snapshot;

    @BeforeEach
    void start() {
        succeed(Tenancy.project("red"));
        succeed(Tenancy.create("vm", "red"));
        succeed(new NodeCommand.AddGateway(MetaFixtures.nvmeGateway("a")));
        snapshot = succeed(new SnapshotCommand.CreateSnapshot(VM, "old", 1, false));
    }

    private MetaReply log(MetaCommand command) {
        return cluster.log(MetaCommandCodec.decode(MetaCommandCodec.encodeNew(command)));
    }

    private long succeed(MetaCommand command) {
        long id = log(command).orThrow().id();
        cluster.settle();
        cluster.image()
                .volumes()
                .find(VM)
                .flatMap(Volume::sealing)
                .ifPresent(sealing -> log(new SnapshotCommand.LayerSealed(VM, sealing.snapshot())));
        return id;
    }

    private Volume volume() {
        return cluster.image().volumes().get(VM);
    }

    private MetaCommand rollBack() {
        return new SnapshotCommand.RollBack(VM, snapshot, Optional.empty(), 2);
    }

    private MetaCommand asOfNow(MetaCommand change) {
        return new AboutVolume(VM, change, Optional.of(volume().revision()));
    }

    private void assertStale(MetaCommand late) {
        cluster.restart();
        MetaState before = cluster.state;
        assertThat(log(late).code()).isEqualTo(STALE_REVISION);
        assertThat(cluster.state).isEqualTo(before);
    }

    @Test
    void aLateRollbackSparesWhatAHostWrote() {
        MetaCommand late = asOfNow(rollBack());
        succeed(asOfNow(ORDER));
        succeed(asOfNow(WITHDRAW));
        assertStale(late);
    }

    @Test
    void aLateRollbackSparesWhatWasWrittenByAnAttachmentThatStoodAlready() {
        long epoch = succeed(MetaFixtures.attach(1, "a", "proof"));
        MetaCommand late = asOfNow(rollBack());
        succeed(MetaFixtures.release(1, epoch));
        assertStale(late);
    }

    @Test
    void aLateRollbackSparesAnotherRollback() {
        MetaCommand late = asOfNow(rollBack());
        succeed(asOfNow(rollBack()));
        assertStale(late);
    }

    @Test
    void aWithdrawalThatFindsNoOrderStopsOneThatIsOnItsWay() {
        MetaCommand late = asOfNow(ORDER);
        succeed(WITHDRAW);
        assertStale(late);
    }

    @Test
    void aLateWithdrawalSparesAnOrderThatWasGivenAgain() {
        succeed(ORDER);
        MetaCommand late = asOfNow(WITHDRAW);
        succeed(ORDER);
        assertStale(late);
    }

    @Test
    void aLateForcedOrderSparesAnAttachmentThatCameSince() {
        MetaCommand late = asOfNow(MetaFixtures.orderHost(VM, HOST, READ_WRITE, true, "a"));
        succeed(MetaFixtures.attach(1, "a", "proof"));
        assertStale(late);
    }

    @Test
    void aLateOrderGivesNoRightBackThatAnExportHasTaken() {
        succeed(ORDER);
        MetaCommand late = asOfNow(ORDER);
        succeed(Tenancy.export(VM, "a"));
        assertStale(late);
    }

    @Test
    void aSuccessorOfTheNameHasAnotherRevision() {
        String revision = volume().revision();
        succeed(new VolumeCommand.RenameVolume(VM, "former"));
        VolumeId next = new VolumeId(succeed(Tenancy.create("vm", "red")));
        assertStale(
                new AboutVolume(next, new HostCommand.Withdraw(next, HOST), Optional.of(revision)));
    }

    @Test
    void snapshotsRefusalsAndTheGatewaysAttachingLeaveIt() {
        succeed(ORDER);
        MetaCommand withdrawal = asOfNow(WITHDRAW);
        succeed(MetaFixtures.takeOver(cluster.image().accessTo(VM), HOST, "a"));
        succeed(new SnapshotCommand.CreateSnapshot(VM, "new", 2, false));
        assertThat(log(asOfNow(rollBack())).code()).isEqualTo(ErrorCode.VOLUME_IN_USE);
        assertThat(log(withdrawal).code()).isEqualTo(OK);
    }

    @Test
    void aChangeAndItsRevisionAreOneVersionOfTheMap() {
        long version = cluster.image().version();
        assertThat(log(ORDER).mapVersion()).isEqualTo(version + 1);
        assertThat(log(ORDER).mapVersion()).isEqualTo(version + 2);
        assertThat(cluster.image().version()).isEqualTo(version + 2);
    }

    @Test
    void nothingIsStoredOfItBelowLevel4() {
        cluster.state = cluster.state.with(new ClusterLevel(3, 3));
        succeed(MetaFixtures.release(1, succeed(MetaFixtures.attach(1, "a", "proof"))));
        succeed(rollBack());
        assertThat(MetaRecords.all(cluster.state))
                .toIterable()
                .noneMatch(record -> new String(record.getValue(), UTF_8).contains("revisedIn"));
    }
}
