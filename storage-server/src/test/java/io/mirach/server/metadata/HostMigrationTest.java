package io.mirach.server.metadata;

import static io.mirach.model.Attachment.Mode.READ_ONLY;
import static io.mirach.model.Attachment.Mode.READ_WRITE;
import static io.mirach.model.Attachment.Mode.SHARED;
import static io.mirach.server.TestRecords.exportOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.Attachment;
import io.mirach.model.ChapSecret;
import io.mirach.model.HostOrder;
import io.mirach.model.HostSecrets;
import io.mirach.model.Migration;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HostMigrationTest {
    private static final VolumeId VM = new VolumeId(1);
    private static final String OLD = "nqn.old";
    private static final String NEW = "nqn.new";
    private static final String THIRD = "nqn.third";

    private final Tenancy cluster = new Tenancy();

    @BeforeEach
    void start() {
        succeed(Tenancy.project("red"), Tenancy.create("vm", "red"));
        for (String name : List.of("a", "b", "c")) {
            succeed(new NodeCommand.AddGateway(MetaFixtures.nvmeGateway(name)));
        }
    }

    private void succeed(MetaCommand... commands) {
        for (MetaCommand command : commands) {
            assertThat(outcome(command)).isEqualTo(ErrorCode.OK);
        }
        cluster.settle();
    }

    private ErrorCode outcome(MetaCommand command) {
        return cluster.log(MetaCommandCodec.decode(MetaCommandCodec.encodeNew(command))).code();
    }

    private VolumeAccess access() {
        return cluster.image().accessTo(VM);
    }

    private static HostCommand.Order order(String host, Attachment.Mode mode, String... gateways) {
        return (HostCommand.Order) MetaFixtures.orderHost(VM, host, mode, false, gateways);
    }

    private static MetaCommand migrate(String host, String... gateways) {
        return new HostCommand.Migrate(order(host, READ_WRITE, gateways), Optional.empty());
    }

    private void connect(String host, String gateway) {
        succeed(MetaFixtures.takeOver(access(), host, gateway));
    }

    private MetaCommand firstWriteOf(String host) {
        return new AccessCommand.Arrive(VM, access().heldFor(host).orElseThrow().epoch());
    }

    private void beginMigration() {
        succeed(migrate(OLD, "a"));
        assertThat(access().migration()).isEmpty();
        connect(OLD, "a");
        succeed(migrate(NEW, "b", "c"));
        connect(NEW, "b");
        assertThat(access().held()).hasSize(2);
    }

    private void assertAlone(String host) {
        assertThat(access().hosts()).extracting(HostOrder::host).containsExactly(host);
        assertThat(access().held()).singleElement().matches(held -> held.isFor(host));
        assertThat(access().migration()).isEmpty();
        assertThat(outcome(order(THIRD, READ_WRITE, "a"))).isEqualTo(ErrorCode.VOLUME_IN_USE);
    }

    @Test
    void theNewHostsFirstWriteFencesTheOldOneForGood() {
        beginMigration();
        MetaCommand lateTakeOver = MetaFixtures.takeOver(access(), OLD, "a");
        MetaCommand write = firstWriteOf(NEW);

        assertThat(outcome(write)).isEqualTo(ErrorCode.OK);

        assertThat(access().admitted()).isFalse();
        succeed(write, new HostCommand.Withdraw(VM, OLD));
        assertAlone(NEW);
        assertThat(outcome(lateTakeOver)).isEqualTo(ErrorCode.NOT_ATTACHED);
    }

    @ParameterizedTest
    @ValueSource(strings = {OLD, NEW})
    void withdrawingEitherHostLeavesTheOther(String leaving) {
        beginMigration();
        MetaCommand lateWrite = firstWriteOf(NEW);

        succeed(new HostCommand.Withdraw(VM, leaving));

        assertThat(outcome(lateWrite))
                .isEqualTo(leaving.equals(NEW) ? ErrorCode.FENCED : ErrorCode.OK);
        assertAlone(leaving.equals(NEW) ? OLD : NEW);
    }

    @Test
    void noRepetitionTurnsAMigrationAroundOrEndsIt() {
        beginMigration();
        VolumeAccess before = access();

        succeed(
                migrate(OLD, "a"),
                migrate(NEW, "b", "c"),
                order(OLD, READ_WRITE, "a"),
                order(NEW, READ_WRITE, "b", "c"),
                firstWriteOf(OLD));

        assertThat(access()).isEqualTo(before);
    }

    @Test
    void theNewHostsOtherPathIsADestinationToo() {
        beginMigration();

        connect(NEW, "c");

        assertThat(access().isDestination(access().heldFor(NEW).orElseThrow())).isTrue();
    }

    @Test
    void aThirdUserWaitsUntilOneHasLeftUnlessItUsesForce() {
        beginMigration();

        assertThat(
                        List.of(
                                outcome(migrate(THIRD, "a")),
                                outcome(order(THIRD, READ_WRITE, "a")),
                                outcome(order(NEW, SHARED, "b")),
                                outcome(MetaFixtures.attach(1, "a", "proof"))))
                .containsOnly(ErrorCode.VOLUME_IN_USE);

        succeed(MetaFixtures.orderHost(VM, OLD, READ_WRITE, true, "a"));
        assertAlone(OLD);
    }

    @Test
    void theRemovalOfAHostsOnlyGatewayEndsTheMigration() {
        beginMigration();

        succeed(new NodeCommand.EvictGateway("a", "it is dead"));

        assertThat(access().hosts()).extracting(HostOrder::host).containsExactly(NEW);
        assertThat(access().migration()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {OLD, NEW})
    void anOnlySharerBecomesExclusiveAndKeepsItsSubsystemAndEpoch(String asking) {
        succeed(order(OLD, SHARED, "a"));
        connect(OLD, "a");
        VolumeAccess before = access();

        succeed(migrate(asking, "a"));

        assertThat(access().orderOf(OLD))
                .isEqualTo(before.orderOf(OLD).map(order -> order.inMode(READ_WRITE)));
        assertThat(access().heldFor(OLD))
                .isEqualTo(before.heldFor(OLD).map(held -> held.inMode(READ_WRITE)));
        assertThat(access().migration().map(Migration::to))
                .isEqualTo(Optional.of(asking).filter(NEW::equals));
        assertThat(outcome(order(THIRD, SHARED, "a"))).isEqualTo(ErrorCode.VOLUME_IN_USE);
    }

    @Test
    void severalSharersAndAReaderStayAsTheyAre() {
        succeed(order(OLD, SHARED, "a"), order(THIRD, SHARED, "a"));
        VolumeAccess shared = access();
        assertThat(outcome(migrate(NEW, "b"))).isEqualTo(ErrorCode.VOLUME_IN_USE);
        assertThat(outcome(migrate(OLD, "a"))).isEqualTo(ErrorCode.VOLUME_IN_USE);
        assertThat(access()).isEqualTo(shared);

        succeed(
                new HostCommand.Withdraw(VM, THIRD),
                MetaFixtures.orderHost(VM, OLD, READ_ONLY, true, "a"));
        assertThat(outcome(migrate(NEW, "b"))).isEqualTo(ErrorCode.VOLUME_IN_USE);
    }

    /** Nodes of 0.6.0 apply the same entry so. */
    @Test
    void anOrderThatRevokesNoGatewayLeavesTheirMigration() {
        succeed(MetaFixtures.attach(1, "a", "proof"));
        succeed(new AccessCommand.SetExport(exportOf(VM, "b", READ_WRITE, 0), false, 1, List.of()));
        succeed(
                new AccessCommand.Attach(
                        VM, READ_ONLY, "a", "host", "proof", false, 0, List.of(), 0));
        Migration between = access().migration().orElseThrow();

        succeed(MetaFixtures.orderHost(VM, NEW, READ_ONLY, true, "c"));

        assertThat(access().migration()).contains(between);
    }

    @Test
    void aMigrationTakesSecretsAndDoesNotShowThem() {
        HostSecrets secrets = new HostSecrets(ChapSecret.random(), Optional.empty());
        MetaCommand migrate =
                new HostCommand.Migrate(
                        order(NEW, READ_WRITE, "b"), Optional.of(StoredHostSecrets.of(secrets)));

        succeed(migrate(OLD, "a"), migrate);

        assertThat(access().migration()).isPresent();
        assertThat(cluster.state.hostSecrets().values())
                .containsExactly(StoredHostSecrets.of(secrets));
        assertThat(migrate.described() + migrate).doesNotContain("DHHC");
    }
}
