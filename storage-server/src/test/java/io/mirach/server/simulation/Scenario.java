package io.mirach.server.simulation;

import io.mirach.model.ClusterLevel;
import io.mirach.server.node.SimulatedNode;
import io.mirach.server.simulation.world.SimulatedProcess;
import io.mirach.server.simulation.world.World;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The course of one seed: storms of faults under load, each followed by a calm in which the cluster
 * must come to rest.
 */
final class Scenario {
    /** What a seed has beside guests, owners and moves. */
    enum Kind {
        /** Live migrations, and an idle time at the end. */
        PLAIN,
        TENANTS,
        /** It begins at the oldest level that serves, and is raised in the first storm. */
        OLD,
        SHARERS,
        /** All volumes are in an encrypted project, in a cluster that enforces authentication. */
        ENCRYPTED,
        /** The stories of {@link StaleSurvivors} in place of storms. */
        SURVIVORS,
        /** The stories of {@link LaggingReplica} in place of storms. */
        READS,
        /** Only one storm, with sharers half of the time, and mostly with the loss of a quorum. */
        MOVES
    }

    private static final int STORMS = 2;
    private static final long CALM_NANOS = 240 * World.SECOND;
    // An idle disk defragments once a minute.
    private static final long IDLE_NANOS = 65 * World.SECOND;

    private final SimulatedCluster cluster;
    private final World world;
    private final Kind kind;
    private final Operator operator;
    private final VolumeOwner owner;
    private final Map<String, CompletableFuture<Void>> workers = new TreeMap<>();
    private Optional<Driver> driver = Optional.empty();
    private Optional<Acceptor> acceptor = Optional.empty();
    private boolean storming;

    Scenario(SimulatedCluster cluster, Kind kind) {
        this.kind = kind;
        this.cluster = cluster;
        this.world = cluster.world;
        this.operator = new Operator(cluster);
        this.owner = new VolumeOwner(cluster, cluster::order, any -> true);
    }

    void run(Path folder) {
        boolean isOld = kind == Kind.OLD;
        boolean hasSharers = kind == Kind.SHARERS || (kind == Kind.MOVES && world.chance(0.5));
        world.after(
                (STORMS + 5) * CALM_NANOS,
                () -> world.fail(new AssertionError("an order of the operator never ends")));
        cluster.form(folder, isOld ? ClusterLevel.OLDEST_SERVING : ClusterLevel.NEWEST);
        awaitRest(() -> true);
        if (world.chance(0.2)) {
            operator.createPool();
        }
        KeyAdministrator keys = new KeyAdministrator(cluster);
        if (cluster.isEncrypted) {
            cluster.secure();
            awaitRestAfter(keys::encrypt);
        }
        List<Guest> guests = List.of(new Guest(cluster, "g1"), new Guest(cluster, "g2"));
        acceptor = Optional.of(new Acceptor(cluster, guests.get(0), owner));
        SimulatedProcess owners = new SimulatedProcess(world, "owner");
        Map<String, Runnable> users =
                new TreeMap<>(
                        cluster.hasTenants
                                ? admitTenants(owners)
                                : Map.of(
                                        "the first owner",
                                        owner::act,
                                        "the second owner",
                                        owner::act));
        users.put("the mover", new Mover(cluster)::act);
        if (cluster.isEncrypted) {
            awaitRest(() -> true);
            users.put("the key administrator", keys::act);
        }
        List<Guest> clients = new ArrayList<>(guests);
        if (hasSharers) {
            Sharers sharers = new Sharers(cluster);
            users.put("the sharers", sharers::act);
            clients.addAll(sharers.gateways);
        }
        if (kind == Kind.PLAIN) {
            Migrator migrator = new Migrator(cluster);
            users.put("the migrator", migrator::act);
            clients.addAll(migrator.gateways);
        }
        if (kind == Kind.SURVIVORS) {
            new StaleSurvivors(cluster, owner, guests.get(0), this::awaitRest).run();
        }
        if (kind == Kind.READS) {
            new LaggingReplica(cluster, guests.get(0), () -> awaitRest(() -> true)).run();
        }
        int storms =
                kind == Kind.SURVIVORS || kind == Kind.READS ? 0 : kind == Kind.MOVES ? 1 : STORMS;
        for (int i = 0; i < storms; i++) {
            storming = true;
            guests.forEach(guest -> work(guest.process.name(), guest.process, guest::act));
            users.forEach((name, step) -> work(name, owners, step));
            storm(clients.stream().map(guest -> guest.process).toList());
            storming = false;
            cluster.disks.freeAll();
            awaitRest(operator::raiseLevel);
            if (cluster.isEncrypted) {
                awaitRestAfter(keys::enable);
            }
            cluster.disks.checkpointRepairs();
        }
        awaitRest(cluster.network::isCalm);
        if (world.chance(0.3)) {
            awaitRest(() -> true, () -> Rest.leftovers(cluster));
        }
        if (isOld) {
            storming = true;
            work(guests.get(0).process.name(), guests.get(0).process, guests.get(0)::act);
            new LastingFault(cluster).strike();
            storming = false;
            awaitRest(() -> true);
        }
        driver.ifPresent(Driver::removeGateway);
        owner.cloneKeptSnapshots();
        if (kind == Kind.PLAIN) {
            workers.put("the last writer", guests.get(0).process.start(guests.get(0)::scatter));
            world.pause(IDLE_NANOS);
            awaitRest(() -> true);
        }
        workers.put("the last reader", guests.get(0).process.start(guests.get(0)::readAll));
        awaitRest(() -> true);
        if (world.chance(0.5)) {
            PausedLeader paused = new PausedLeader(cluster, guests.get(0), guests.get(1));
            workers.put("the paused leader's guests", guests.get(0).process.start(paused::strike));
            awaitRest(() -> true);
        }
        awaitRest(
                () -> {
                    owner.deleteAll();
                    return cluster.map().volumes().isEmpty();
                });
        if (cluster.isEncrypted) {
            awaitRestAfter(keys::shred);
        }
        if (cluster.hasTenants && world.chance(0.5)) {
            new Alerting(cluster, this::awaitRest).run(operator);
        }
        // In a storm it nearly always has volumes, and its removal is refused.
        if (operator.hasSecondPool()) {
            awaitRestAfter(operator::removePool);
        }
        cluster.nodes.forEach(SimulatedNode::crash);
    }

    private Map<String, Runnable> admitTenants(SimulatedProcess process) {
        cluster.secure();
        awaitRest(() -> true);
        cluster.setRecoveryKey();
        List<Tenant> tenants = List.of(new Tenant(cluster, "red"), new Tenant(cluster, "blue"));
        driver = Optional.of(new Driver(cluster));
        awaitRest(() -> true);
        Runnable administrator =
                () -> {
                    int one = world.random().nextInt(2);
                    tenants.get(one).disturb(process, tenants.get(1 - one));
                    world.pause(World.SECOND);
                };
        return Map.of(
                "the first tenant",
                tenants.get(0)::act,
                "the second tenant",
                tenants.get(1)::act,
                "the driver",
                driver.get()::act,
                "the user of single sign-on",
                new SsoUser(cluster)::act,
                "the administrator",
                administrator);
    }

    private void work(String name, SimulatedProcess process, Runnable step) {
        workers.put(
                name,
                process.start(
                        () -> {
                            while (storming) {
                                step.run();
                                world.pause(world.random().nextLong(400 * World.MS));
                            }
                        }));
    }

    private void storm(List<SimulatedProcess> guests) {
        cluster.network.storm(world.oneOf(List.of(0.002, 0.01, 0.04)));
        int changeAt = world.random().nextInt(6);
        int lossAt = world.random().nextInt(4, 7);
        int raiseFrom = world.random().nextInt(6);
        int fillAt = world.chance(0.5) ? world.random().nextInt(4) : -1;
        for (int step = 0; step < 7; step++) {
            long nanos = world.random().nextLong(3 * World.SECOND);
            if (world.chance(0.3)) {
                cluster.awaitStepOfMove(nanos);
            } else {
                world.pause(nanos);
            }
            if (step == changeAt) {
                operator.change();
            }
            if (step >= raiseFrom) {
                operator.raiseLevel();
            }
            if (step == fillAt) {
                cluster.disks.fillSome();
            }
            if (step == lossAt) {
                operator.destroy(kind == Kind.MOVES && world.chance(0.8));
            } else {
                operator.disturb(guests);
            }
        }
        cluster.network.storm(0);
    }

    private void awaitRest(BooleanSupplier also) {
        awaitRest(also, List::of);
    }

    private void awaitRest(BooleanSupplier also, Supplier<List<String>> missing) {
        long deadline = world.now() + CALM_NANOS;
        while (true) {
            world.pause(world.random().nextLong(World.SECOND, 2 * World.SECOND));
            operator.mend();
            boolean done = also.getAsBoolean();
            List<String> unfinished = Rest.unfinished(cluster);
            unfinished.addAll(missing.get());
            driver.map(Driver::leftovers)
                    .orElse(List.of())
                    .forEach(name -> unfinished.add("the driver has left " + name));
            boolean idle = workers.values().stream().allMatch(CompletableFuture::isDone);
            if (acceptor.filter(person -> !person.accept(idle)).isPresent()) {
                unfinished.add("volumes are in doubt");
            }
            workers.forEach(
                    (name, ended) -> {
                        if (!ended.isDone()) {
                            unfinished.add("a request of " + name + " has not ended");
                        }
                    });
            if (done && unfinished.isEmpty()) {
                world.trace("is at rest");
                Rest.compareReplicas(cluster);
                return;
            }
            if (world.now() > deadline) {
                cluster.order(
                        "status",
                        api ->
                                api.status()
                                        .status()
                                        .reasons()
                                        .forEach(reason -> unfinished.add(reason.toString())));
                throw new AssertionError(
                        "the cluster does not come to rest, with the volumes "
                                + cluster.map().volumes().keySet()
                                + "\n  "
                                + String.join("\n  ", unfinished));
            }
        }
    }

    /** Repeats an order until it succeeds. A repetition after that would disturb the rest. */
    private void awaitRestAfter(BooleanSupplier order) {
        AtomicBoolean done = new AtomicBoolean();
        awaitRest(
                () -> {
                    done.set(done.get() || order.getAsBoolean());
                    return done.get();
                });
    }
}
