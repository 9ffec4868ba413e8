package io.mirach.server.metadata;

import static io.mirach.model.Attachment.Mode.READ_ONLY;
import static io.mirach.model.Attachment.Mode.READ_WRITE;
import static io.mirach.model.Attachment.Mode.SHARED;
import static io.mirach.server.TestRecords.exportOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.Attachment;
import io.mirach.model.ReservationState;
import io.mirach.model.Reservations;
import io.mirach.model.Reservations.Access;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.cluster.ReservationChange;
import io.mirach.protocol.cluster.ReservationChange.Action;
import io.mirach.protocol.cluster.Reserve;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Host N has the key N, and uses the gateway gN. */
class ReservationChangesTest {
    private static final VolumeId VM = new VolumeId(1);

    private final Tenancy cluster = new Tenancy();
    private Reservations.Type type = Reservations.Type.WRITE_EXCLUSIVE_REGISTRANTS_ONLY;

    @BeforeEach
    void start() {
        succeed(Tenancy.project("red"));
        succeed(Tenancy.create("vm", "red"));
        for (int host = 1; host <= 3; host++) {
            succeed(new NodeCommand.AddGateway(MetaFixtures.nvmeGateway("g" + host)));
            succeed(order(host, SHARED, false));
            takeOver(host);
        }
        succeed(command(1, Action.REGISTER, 1));
        succeed(command(2, Action.REGISTER, 2));
    }

    private ErrorCode outcome(MetaCommand command) {
        return cluster.log(MetaCommandCodec.decode(MetaCommandCodec.encodeNew(command))).code();
    }

    private void succeed(MetaCommand command) {
        assertThat(outcome(command)).isEqualTo(ErrorCode.OK);
        cluster.settle();
    }

    private VolumeAccess access() {
        return cluster.image().accessTo(VM);
    }

    private Attachment held(int host) {
        return access().heldFor("nqn." + host).orElseThrow();
    }

    private Access admitted(int host) {
        return access().reservationState().admitted(held(host));
    }

    private static MetaCommand order(int host, Attachment.Mode mode, boolean force) {
        return MetaFixtures.orderHost(VM, "nqn." + host, mode, force, "g" + host);
    }

    private void takeOver(int host) {
        succeed(MetaFixtures.takeOver(access(), "nqn." + host, "g" + host));
    }

    private MetaCommand command(int host, Action action, long otherKey) {
        return command("g" + host, host, action, otherKey);
    }

    private MetaCommand command(String gateway, int host, Action action, long otherKey) {
        ReservationChange change =
                new ReservationChange(
                        action,
                        new UUID(0, host),
                        Optional.of((long) host),
                        otherKey,
                        Optional.of(type));
        return new HostCommand.ChangeReservations(
                new Reserve(
                        VM,
                        held(host).epoch(),
                        gateway,
                        access().reservationState().version(),
                        change));
    }

    private static MetaCommand attach(String gateway, Attachment.Mode mode, boolean force) {
        return new AccessCommand.Attach(VM, mode, gateway, "host", "proof", force, 0, List.of(), 0);
    }

    private static MetaCommand export(Attachment.Mode mode, boolean force) {
        return new AccessCommand.SetExport(exportOf(VM, "g1", mode, 0), force, 0, List.of());
    }

    @ParameterizedTest
    @CsvSource({
        "WRITE_EXCLUSIVE, READ, READ",
        "EXCLUSIVE_ACCESS, NONE, NONE",
        "WRITE_EXCLUSIVE_REGISTRANTS_ONLY, WRITE, READ",
        "EXCLUSIVE_ACCESS_REGISTRANTS_ONLY, WRITE, NONE",
        "WRITE_EXCLUSIVE_ALL_REGISTRANTS, WRITE, READ",
        "EXCLUSIVE_ACCESS_ALL_REGISTRANTS, WRITE, NONE"
    })
    void eachTypeAdmitsWhomItShould(Reservations.Type acquired, Access registrant, Access others) {
        type = acquired;
        succeed(export(SHARED, false));
        succeed(attach("g1", SHARED, false));
        succeed(attach("reader", READ_ONLY, false));

        assertThat(outcome(command(1, Action.ACQUIRE, 0))).isEqualTo(ErrorCode.OK);

        assertThat(access().admitted()).isFalse();
        assertThat(List.of(admitted(1), admitted(2), admitted(3)))
                .containsExactly(Access.WRITE, registrant, others);
        assertThat(access().heldBy("g1")).isEmpty();
        assertThat(access().exports()).isEmpty();
        assertThat(access().heldBy("reader").isPresent()).isEqualTo(others == Access.READ);
        assertThat(
                        List.of(
                                attach("g1", SHARED, false),
                                attach("g1", READ_WRITE, true),
                                export(SHARED, true),
                                export(READ_WRITE, true)))
                .map(this::outcome)
                .containsOnly(ErrorCode.VOLUME_IN_USE);
    }

    @Test
    void anEpochNeverRegainsAccess() {
        succeed(command(2, Action.ACQUIRE, 0));
        succeed(command(1, Action.PREEMPT, 2));
        succeed(command(2, Action.REGISTER, 2));
        succeed(command(1, Action.CLEAR, 0));
        assertThat(admitted(2)).isEqualTo(Access.READ);

        takeOver(2);
        assertThat(admitted(2)).isEqualTo(Access.WRITE);
    }

    @Test
    void aPreemptFencesTheLosersEpochEvenWithoutAReservation() {
        succeed(command(1, Action.PREEMPT, 2));
        succeed(command(1, Action.CLEAR, 0));

        assertThat(List.of(admitted(1), admitted(2), admitted(3)))
                .containsExactly(Access.WRITE, Access.READ, Access.WRITE);
        assertThat(access().held().filter(a -> access().reservationState().isPreempted(a.epoch())))
                .containsExactly(held(2));
    }

    private boolean showsPreempt(VolumeAccess earlier) {
        return ReservationState.showsPreempt("nqn.2", earlier, access());
    }

    @Test
    void aGatewayThatSkipsMapsLearnsOfEachPreemptOnce() {
        VolumeAccess registered = access();
        succeed(command(1, Action.PREEMPT, 2));
        assertThat(showsPreempt(registered)).isTrue();

        VolumeAccess preempted = access();
        succeed(command(3, Action.REGISTER, 3));
        assertThat(showsPreempt(preempted)).isFalse();

        takeOver(2);
        succeed(command(3, Action.UNREGISTER, 0));
        assertThat(showsPreempt(registered)).as("without the mark").isTrue();
        assertThat(showsPreempt(preempted)).isFalse();

        succeed(command(2, Action.REGISTER, 2));
        succeed(command(1, Action.PREEMPT, 2));
        assertThat(showsPreempt(preempted)).as("the second").isTrue();
    }

    @Test
    void neitherAClearNorUnregisteringLooksLikeAPreempt() {
        VolumeAccess registered = access();
        succeed(command(1, Action.CLEAR, 0));
        succeed(command(1, Action.REGISTER, 1));
        assertThat(showsPreempt(registered)).isFalse();

        succeed(command(2, Action.REGISTER, 2));
        takeOver(2);
        succeed(command(2, Action.UNREGISTER, 0));
        assertThat(showsPreempt(registered)).isFalse();
    }

    @Test
    void aRepeatedOrLateRegistrationDoesNotUndoAPreempt() {
        MetaCommand late = command(2, Action.REGISTER, 2);
        MetaCommand repeated = command(3, Action.REGISTER, 2);
        succeed(repeated);
        succeed(command(1, Action.PREEMPT, 2));
        VolumeAccess preempted = access();

        assertThat(outcome(repeated)).isEqualTo(ErrorCode.OK);
        assertThat(outcome(late)).isEqualTo(ErrorCode.STALE_REVISION);
        assertThat(access()).isEqualTo(preempted);
    }

    @Test
    void onlyTheGatewayWithASharersEpochSpeaksForIt() {
        MetaCommand replaced = command(1, Action.CLEAR, 0);
        takeOver(1);
        succeed(order(3, READ_ONLY, true));
        takeOver(3);

        assertThat(
                        List.of(
                                replaced,
                                command("g2", 1, Action.CLEAR, 0),
                                command(3, Action.REGISTER, 3)))
                .map(this::outcome)
                .containsOnly(ErrorCode.FENCED);
    }

    @ParameterizedTest
    @CsvSource({"0", "1", "2"})
    void aReservationOutlastsAllMappingsUntilForceClearsIt(int way) {
        succeed(command(1, Action.ACQUIRE, 0));
        for (int host = 1; host <= 3; host++) {
            succeed(new HostCommand.Withdraw(VM, "nqn." + host));
        }
        assertThat(exclusive(false)).map(this::outcome).containsOnly(ErrorCode.VOLUME_IN_USE);

        succeed(exclusive(true).get(way));
        assertThat(access().reservations()).isEmpty();
    }

    private static List<MetaCommand> exclusive(boolean force) {
        return List.of(
                order(2, READ_WRITE, force),
                attach("g1", READ_WRITE, force),
                export(READ_WRITE, force));
    }
}
