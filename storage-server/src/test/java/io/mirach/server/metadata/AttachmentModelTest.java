package io.mirach.server.metadata;

import static io.mirach.server.TestRecords.exportOf;
import static io.mirach.server.metadata.MetaFixtures.create;
import static io.mirach.server.metadata.MetaFixtures.form;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.Attachment;
import io.mirach.model.Epoch;
import io.mirach.model.HostOrder;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.Seeds;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Random attaches, detaches, evictions, orders, migrations and takeovers of one volume at four
 * gateways, while admissions reach three placement groups late, in any order, and more than once.
 * Whatever happens: who was told that it is attached is alone but for those it may stand beside,
 * and one whose end was confirmed is admitted nowhere, ever again.
 */
@Tag("slow")
class AttachmentModelTest {
    private static final VolumeId VOLUME = new VolumeId(1);
    private static final int GROUPS = 3;
    private static final int STEPS = 400;

    private record Order(int group, long version, Set<Epoch> epochs) {}

    private record Admission(long version, Set<Epoch> epochs) {}

    private final List<Admission> groups = new ArrayList<>();
    private final List<Order> underWay = new ArrayList<>();
    private final Map<Long, Set<Integer>> installed = new HashMap<>();
    private final Set<Epoch> lost = new HashSet<>();
    private final Set<UUID> withdrawn = new HashSet<>();
    private final List<VolumeAccess> history = new ArrayList<>();
    private Random random;
    private MetaState state;

    static List<Long> seeds() {
        return Seeds.upTo(20);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void nobodyIsAdmittedBesideOneThatItMayNotStandBeside(long seed) {
        random = new Random(seed);
        List<MetaCommand> start =
                new ArrayList<>(
                        List.of(form(), create("vm1"), new VolumeCommand.VolumeOpened(VOLUME)));
        for (int gateway = 0; gateway < 4; gateway++) {
            start.add(new NodeCommand.AddGateway(MetaFixtures.nvmeGateway("gw" + gateway)));
        }
        state = MetaFixtures.after(start.toArray(MetaCommand[]::new));
        for (int group = 0; group < GROUPS; group++) {
            groups.add(new Admission(0, Set.of()));
        }
        int granted = 0;
        for (int step = 0; step < STEPS; step++) {
            if (random.nextInt(3) > 0) {
                reachGroups();
            } else {
                history.add(access());
                log(seed % 2 == 0 || random.nextBoolean() ? command() : hostCommand());
            }
            granted += (int) access().held().filter(a -> a.state() == LIVE).count();
        }
        assertThat(granted).as("the test grants something").isPositive();
    }

    private static final Attachment.State LIVE = Attachment.State.LIVE;

    private VolumeAccess access() {
        return state.image().orElseThrow().accessTo(VOLUME);
    }

    private <T> T anyOf(List<T> values) {
        return values.get(random.nextInt(values.size()));
    }

    private String gateway() {
        return "gw" + random.nextInt(4);
    }

    private Attachment.Mode mode() {
        return anyOf(List.of(Attachment.Mode.values()));
    }

    private List<Epoch> someExpired() {
        return access().held().map(Attachment::epoch).filter(e -> random.nextInt(4) == 0).toList();
    }

    private MetaCommand command() {
        boolean force = random.nextInt(4) == 0;
        long window = !force && random.nextInt(3) == 0 ? 1000 : 0;
        String gateway = gateway();
        switch (random.nextInt(7)) {
            case 0, 1 -> {
                String proof = random.nextInt(8) == 0 ? "lost" : "proof of " + gateway;
                return new AccessCommand.Attach(
                        VOLUME,
                        window > 0 ? Attachment.Mode.READ_WRITE : mode(),
                        gateway,
                        "host",
                        proof,
                        force,
                        window,
                        someExpired(),
                        0);
            }
            case 2 -> {
                List<Attachment> all = access().attachments();
                return new AccessCommand.Release(
                        VOLUME, all.isEmpty() ? new Epoch(1) : anyOf(all).epoch());
            }
            case 3 -> {
                return new AccessCommand.Revoke(VOLUME, gateway, "evicted");
            }
            case 4 -> {
                return new AccessCommand.SetExport(
                        exportOf(VOLUME, gateway, mode(), 0), force, window, someExpired());
            }
            case 5 -> {
                return new AccessCommand.RemoveExport(VOLUME, gateway);
            }
            default -> {
                return new AccessCommand.EndMigration(
                        VOLUME, access().migration().map(m -> m.id()).orElse(1L), someExpired());
            }
        }
    }

    private MetaCommand hostCommand() {
        String host = "nqn.host" + random.nextInt(2);
        // A gateway's map may be old, and its request late.
        VolumeAccess known = random.nextBoolean() ? access() : anyOf(history);
        return switch (random.nextInt(6)) {
            case 0, 1 ->
                    MetaFixtures.orderHost(
                            VOLUME,
                            host,
                            mode(),
                            random.nextBoolean(),
                            Stream.of(gateway(), gateway()).distinct().toArray(String[]::new));
            case 2 -> new HostCommand.Withdraw(VOLUME, host);
            default ->
                    MetaFixtures.takeOver(
                            known,
                            host,
                            known.orderOf(host)
                                    .map(order -> anyOf(order.gateways()))
                                    .orElseGet(this::gateway));
        };
    }

    /** As a meta leader would: gives orders, hears of some, logs what all groups have. */
    private void reachGroups() {
        VolumeAccess access = access();
        if (!access.admitted()) {
            for (int group = 0; group < GROUPS; group++) {
                underWay.add(new Order(group, access.admissionVersion(), held(access)));
            }
        }
        int arriving = random.nextInt(GROUPS + 2);
        for (int i = 0; i < arriving && !underWay.isEmpty(); i++) {
            Order order = underWay.get(random.nextInt(underWay.size()));
            if (random.nextInt(4) > 0) {
                underWay.remove(order);
            }
            Admission inForce = groups.get(order.group());
            if (order.version() > inForce.version()) {
                groups.set(order.group(), new Admission(order.version(), order.epochs()));
            }
            if (order.version() >= inForce.version()) {
                installed.computeIfAbsent(order.version(), v -> new HashSet<>()).add(order.group());
            }
        }
        installed.forEach(
                (version, where) -> {
                    if (where.size() == GROUPS) {
                        log(new AccessCommand.AdmissionInstalled(VOLUME, version));
                    }
                });
        check();
    }

    private static Set<Epoch> held(VolumeAccess access) {
        return access.held().map(Attachment::epoch).collect(Collectors.toSet());
    }

    private void log(MetaCommand command) {
        VolumeAccess before = access();
        MetaTransition transition = MetaTransition.apply(state, command);
        if (transition.reply().code() != ErrorCode.OK) {
            assertThat(transition.next()).as("a refusal changes nothing").isEqualTo(state);
            return;
        }
        // Applied twice, or decoded from the log, it is the same.
        assertThat(MetaTransition.apply(state, command)).isEqualTo(transition);
        state = transition.next();
        VolumeAccess after = access();
        Set<Epoch> held = held(after);
        held(before).stream().filter(e -> !held.contains(e)).forEach(lost::add);
        assertThat(held).as("no way back after " + command).noneMatch(lost::contains);
        List<UUID> subsystems = after.hosts().stream().map(HostOrder::subsystem).toList();
        before.hosts().stream()
                .map(HostOrder::subsystem)
                .filter(name -> !subsystems.contains(name))
                .forEach(withdrawn::add);
        assertThat(subsystems).noneMatch(withdrawn::contains);
        if (!held.equals(held(before))) {
            assertThat(after.admissionVersion()).isGreaterThan(before.admissionVersion());
            assertThat(after.admitted()).isFalse();
        }
        check();
    }

    private void check() {
        VolumeAccess access = access();
        List<Attachment> held = access.held().toList();
        for (Attachment one : held) {
            for (Attachment other : held) {
                if (one != other) {
                    assertThat(one.nqn().orElse(one.gateway()))
                            .isNotEqualTo(other.nqn().orElse(other.gateway()));
                    boolean both =
                            one.mode() == Attachment.Mode.READ_WRITE
                                    && other.mode() == Attachment.Mode.READ_WRITE
                                    && access.migratesBetween(one.gateway(), other.gateway());
                    assertThat(one.mode().goesWith(other.mode()) || both)
                            .as("%s beside %s", one, other)
                            .isTrue();
                }
            }
        }
        for (HostOrder order : access.hosts()) {
            assertThat(order.paths().stream().map(HostOrder.Path::even)).doesNotHaveDuplicates();
            assertThat(held)
                    .allMatch(a -> a.isFor(order.host()) || a.mode().goesWith(order.mode()));
            assertThat(access.exports()).allMatch(export -> export.mode().goesWith(order.mode()));
        }
        assertThat(held)
                .as("what is held for a host has its order")
                .allMatch(
                        a ->
                                a.nqn().isEmpty()
                                        || access.hostsAt(a.gateway())
                                                .anyMatch(
                                                        order ->
                                                                a.isFor(order.host())
                                                                        && a.mode()
                                                                                == order.mode()));
        Set<Epoch> known =
                access.attachments().stream().map(Attachment::epoch).collect(Collectors.toSet());
        for (Admission group : groups) {
            assertThat(known)
                    .as("only those whose end is not confirmed yet are admitted")
                    .containsAll(group.epochs());
            if (access.admitted() && access.admissionVersion() > 0) {
                assertThat(group.epochs()).isEqualTo(held(access));
            }
        }
    }
}
