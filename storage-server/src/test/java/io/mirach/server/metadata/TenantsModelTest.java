package io.mirach.server.metadata;

import static io.mirach.server.metadata.Tenancy.ROOT;
import static io.mirach.server.metadata.Tenancy.attach;
import static io.mirach.server.metadata.Tenancy.create;
import static io.mirach.server.metadata.Tenancy.enrol;
import static io.mirach.server.metadata.Tenancy.enrolled;
import static io.mirach.server.metadata.Tenancy.export;
import static io.mirach.server.metadata.Tenancy.grant;
import static io.mirach.server.metadata.Tenancy.invite;
import static io.mirach.server.metadata.Tenancy.move;
import static io.mirach.server.metadata.Tenancy.project;
import static io.mirach.server.metadata.Tenancy.redeem;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.ClusterImage;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Sha256;
import io.mirach.model.trust.Trust;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.Seeds;
import io.mirach.server.metadata.trust.Security;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Orders of tenants, gateways and root reach the log unchecked, late and twice, as after changes of
 * leader. Names are few, and used again and again. The model knows no names: each life of a project
 * is an owner with a number of its own.
 */
@Tag("slow")
class TenantsModelTest {
    private static final int STEPS = 2500;
    private static final List<String> PROJECTS = List.of("red", "blue", "green");
    private static final List<String> GATEWAYS = List.of("hv1", "hv2");

    private final Tenancy cluster = new Tenancy();
    private final Map<String, Integer> projects = new HashMap<>();
    private final Map<VolumeId, Integer> volumes = new LinkedHashMap<>();
    private final Map<String, Integer> trusted = new HashMap<>();
    private final Map<Long, String> epochs = new HashMap<>();
    private final List<Caller> callers = new ArrayList<>();
    private final List<Runnable> underWay = new ArrayList<>();
    private Random random;
    private int drawn;

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void nobodyReachesWhatIsNotTheirs(long seed) {
        random = new Random(seed);
        for (int step = 1; step <= STEPS; step++) {
            underWay.add(callers.isEmpty() || random.nextInt(3) == 0 ? ofRoot() : ofCaller());
            while (underWay.size() > 6) {
                int next = random.nextInt(underWay.size());
                (random.nextInt(10) == 0 ? underWay.get(next) : underWay.remove(next)).run();
                cluster.settle();
                check();
            }
            if (step % 500 == 0) {
                cluster.restart();
            }
        }
        assertThat(epochs).as("attachments that were granted").hasSizeGreaterThan(5);
    }

    static List<Long> seeds() {
        return Seeds.upTo(2);
    }

    private <T> T any(List<T> all) {
        return all.get(random.nextInt(all.size()));
    }

    private <T> T recent(List<T> all) {
        return any(all.subList(Math.max(0, all.size() - 5), all.size()));
    }

    private VolumeId anyVolume() {
        return volumes.isEmpty() ? new VolumeId(1) : recent(List.copyOf(volumes.keySet()));
    }

    private boolean done(Caller caller, MetaCommand command) {
        return cluster.order(caller, command).code() == ErrorCode.OK;
    }

    private Runnable asRoot(MetaCommand command, Runnable effect) {
        return () -> {
            if (done(ROOT, command)) {
                effect.run();
            }
        };
    }

    private Runnable ofRoot() {
        String project = any(PROJECTS);
        String gateway = any(GATEWAYS);
        VolumeId volume = anyVolume();
        return switch (random.nextInt(13)) {
            case 0, 1, 2 -> asRoot(project(project), () -> projects.putIfAbsent(project, ++drawn));
            case 3, 4 -> admit(grant(Role.PLATFORM, project, project));
            case 5 -> admit(grant(Role.GATEWAY, gateway, project));
            case 6 -> admit(Grant.forOrdersOf(project, gateway));
            case 7, 8 ->
                    asRoot(move(volume, project), () -> volumes.put(volume, projects.get(project)));
            case 9 -> random.nextBoolean() ? revoke("gateway", gateway) : revoke("user", project);
            case 10 -> asRoot(new NodeCommand.EvictGateway(gateway, "lost"), () -> forget(gateway));
            case 11 -> () -> orderAtConfined(volume, gateway);
            default -> () -> dissolve(project);
        };
    }

    /** Root may give any volume to other gateways, which the model has no owner for. */
    private void orderAtConfined(VolumeId volume, String gateway) {
        if (cluster.trust().ofGateway(gateway).flatMap(Grant::ordersOf).isPresent()) {
            done(ROOT, export(volume, gateway));
        }
    }

    private static String projectOf(Grant grant) {
        return grant.namedProjects().findFirst().orElseThrow();
    }

    private Runnable enrolment(Caller platform, String project) {
        Caller gateway = enrolled("key " + ++drawn, any(GATEWAYS));
        return () -> {
            if (done(platform, enrol(gateway, project))) {
                callers.add(gateway);
                trusted.put(gateway.digest(), trusted.get(platform.digest()));
                done(gateway, new NodeCommand.AddGateway(MetaFixtures.gateway(gateway.name())));
            }
        };
    }

    private Runnable removal(Caller platform, String gateway) {
        return () -> {
            Optional<String> key = cluster.trust().keyOf(Role.GATEWAY, gateway);
            if (done(platform, new NodeCommand.EvictGateway(gateway, "gone"))) {
                assertThat(key.map(trusted::remove))
                        .as("%s removed %s", platform, gateway)
                        .contains(trusted.get(platform.digest()));
            }
        };
    }

    private Runnable revoke(String kind, String name) {
        return asRoot(new TrustCommand.Revoke(kind, name), () -> forget(name));
    }

    private void forget(String name) {
        callers.stream()
                .filter(caller -> caller.name().equals(name))
                .forEach(caller -> trusted.remove(caller.digest()));
    }

    private Runnable admit(Grant grant) {
        return () -> {
            String code = "code" + ++drawn;
            Caller caller = Caller.of(Sha256.ofText("key of " + code), grant, "");
            int owner = projects.getOrDefault(projectOf(grant), 0);
            done(ROOT, invite(code, grant));
            underWay.add(
                    () -> {
                        if (done(caller, redeem(code, caller)) && !callers.contains(caller)) {
                            if (grant.role() == Role.GATEWAY) {
                                forget(grant.name());
                                done(
                                        caller,
                                        new NodeCommand.AddGateway(
                                                MetaFixtures.gateway(grant.name())));
                            }
                            callers.add(caller);
                            trusted.put(caller.digest(), owner);
                        }
                    });
        };
    }

    /** Root overlooks the codes, and now and then the keys and tokens. */
    private void dissolve(String project) {
        if (random.nextInt(4) > 0) {
            for (Caller caller : callers) {
                Grant grant = cluster.trust().grants().get(caller.digest());
                if (grant != null
                        && projectOf(grant).equals(project)
                        && trusted.remove(caller.digest()) != null) {
                    done(
                            ROOT,
                            new TrustCommand.Revoke(Security.BY_ID, Trust.idOf(caller.digest())));
                }
            }
        }
        cluster.settle();
        for (Volume volume : cluster.image().volumes().values()) {
            if (volume.project().equals(project)) {
                done(ROOT, new VolumeCommand.VolumeDropped(volume.id()));
                done(ROOT, new VolumeCommand.DeleteVolumeAndSnapshots(volume.id(), 1));
            }
        }
        asRoot(new VolumeCommand.RemoveProject(project), () -> projects.remove(project)).run();
    }

    private Runnable ofCaller() {
        Caller caller = recent(callers);
        if (caller.role() == Role.PLATFORM && random.nextInt(5) == 0) {
            return random.nextBoolean()
                    ? enrolment(caller, any(PROJECTS))
                    : removal(caller, any(GATEWAYS));
        }
        VolumeId volume = anyVolume();
        MetaCommand command =
                switch (caller.role() == Role.GATEWAY ? 0 : random.nextInt(10)) {
                    case 0, 1 -> attach(volume, caller);
                    case 2, 3 -> export(volume, any(GATEWAYS));
                    case 4, 5 -> create("vm-" + ++drawn + "-", any(PROJECTS));
                    case 6 -> move(volume, any(PROJECTS));
                    case 7 ->
                            MetaFixtures.release(
                                    volume.value(), cluster.state.counters().nextEpoch());
                    case 8 ->
                            new SnapshotCommand.CreateSnapshotSet(
                                    List.of(
                                            new SnapshotCommand.NewSnapshot(volume, "s"),
                                            new SnapshotCommand.NewSnapshot(anyVolume(), "s")),
                                    1);
                    default -> new VolumeCommand.DeleteVolume(volume);
                };
        return () -> apply(caller, command);
    }

    private void apply(Caller caller, MetaCommand command) {
        ClusterImage before = cluster.image();
        MetaReply reply = cluster.order(caller, command);
        int owner = trusted.getOrDefault(caller.digest(), -1);
        for (VolumeId id : cluster.image().volumesChangedSince(before)) {
            volumes.putIfAbsent(id, projects.get(cluster.image().volumes().get(id).project()));
            assertThat(volumes.get(id)).as("%s did %s", caller, command).isEqualTo(owner);
        }
        assertThat(before.volumes().values())
                .as("%s was told %s", caller, reply)
                .noneMatch(
                        volume ->
                                volumes.get(volume.id()) != owner
                                        && reply.code() != ErrorCode.VOLUME_EXISTS
                                        && reply.detail().contains(volume.name()));
        if (command instanceof AccessCommand.Attach && reply.code() == ErrorCode.OK) {
            epochs.put(reply.id(), caller.digest());
        }
    }

    private void check() {
        ClusterImage image = cluster.image();
        assertThat(cluster.trust().grants().keySet())
                .containsExactlyInAnyOrderElementsOf(trusted.keySet());
        cluster.trust()
                .grants()
                .forEach(
                        (digest, grant) -> {
                            Caller caller = Caller.of(digest, grant, "");
                            assertThat(trusted.get(digest))
                                    .as("the project of %s", grant)
                                    .isEqualTo(projects.get(projectOf(grant)));
                            assertThat(image.volumes().values())
                                    .as("what %s sees", grant)
                                    .noneMatch(
                                            volume ->
                                                    caller.sees(image, volume)
                                                            && !volumes.get(volume.id())
                                                                    .equals(trusted.get(digest)));
                        });
        assertThat(image.attachments())
                .as("held by the volume's owner")
                .allMatch(
                        held ->
                                volumes.get(held.volume())
                                        .equals(trusted.get(epochs.get(held.epoch().value()))));
    }
}
