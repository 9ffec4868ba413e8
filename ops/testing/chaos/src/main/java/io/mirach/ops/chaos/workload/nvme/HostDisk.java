package io.mirach.ops.chaos.workload.nvme;

import io.mirach.admin.HostClient;
import io.mirach.admin.HostOrderRequest;
import io.mirach.admin.HostOrderView;
import io.mirach.model.Attachment;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.cluster.Guest;
import io.mirach.ops.chaos.history.PromiseBrokenException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A volume as a guest's disk: its host order, and the guest's controllers. For one thread. */
public final class HostDisk {
    /** The disk, in the guest. */
    static final String DEVICE = "/dev/mirach";

    static final String VOLUME = "host";

    private static final long VOLUME_BYTES = 512L << 20;
    private static final int EXTENT_BYTES = 1 << 20;
    private static final String HOST_ID = "6d697261-6368-4000-8000-000000000001";
    private static final String HOST = "nqn.2014-08.org.nvmexpress:uuid:" + HOST_ID;
    // Each look costs the emulated guest a process.
    private static final Duration LOOK_INTERVAL = Duration.ofMillis(250);

    /**
     * What the guest knows of a path.
     *
     * @param folder in sysfs
     * @param state live, connecting and so on
     * @param access optimized, non-optimized or inaccessible; empty without a namespace
     */
    record Controller(String folder, String state, String access) {
        boolean serves() {
            return state.equals("live") && access.endsWith("optimized");
        }
    }

    final Cluster cluster;
    final Guest guest;
    private final HostClient hosts;
    private final List<HostPath> paths;
    private Optional<HostOrderView> order = Optional.empty();
    private boolean digests = true;

    /**
     * @param cluster whose network has room for {@link Guest#CARDS} gateways beside the nodes
     * @param kernel as {@code ops/testing/guest/kernel} takes it
     */
    public HostDisk(Cluster cluster, String kernel) {
        this.cluster = cluster;
        this.guest = cluster.newGuest(kernel);
        this.hosts = new HostClient(cluster.admin());
        this.paths =
                IntStream.range(0, Guest.CARDS).mapToObj(n -> HostPath.create(cluster, n)).toList();
    }

    /** Creates the volume, starts the gateways, and connects by both paths. */
    public void start() throws InterruptedException {
        paths.forEach(path -> path.gateway().start());
        cluster.createVolume(VOLUME, VOLUME_BYTES, EXTENT_BYTES);
        cluster.await(
                "the gateways to be known",
                () -> {
                    paths.forEach(path -> path.gateway().requireAlive());
                    return paths.stream().allMatch(path -> cluster.knows(path.gateway()));
                });
        for (HostPath path : paths) {
            guest.run(path.open());
        }
        order(paths, Attachment.Mode.READ_WRITE);
        connect(paths);
    }

    public Guest guest() {
        return guest;
    }

    public List<HostPath> paths() {
        return paths;
    }

    public HostPath otherThan(HostPath path) {
        return paths.get(1 - path.card());
    }

    /** The path whose gateway has the host's attachment; waits until there is one. */
    public HostPath holder() throws InterruptedException {
        List<HostPath> found = new ArrayList<>();
        cluster.await(
                "a gateway to hold the volume",
                () -> paths.stream().filter(this::holds).anyMatch(found::add));
        return found.get(0);
    }

    public boolean holds(HostPath path) {
        return hosts.all().stream()
                .flatMap(view -> view.paths().stream())
                .anyMatch(view -> view.holds() && view.gateway().equals(path.gateway().name()));
    }

    HostOrderView order() {
        return order.orElseThrow();
    }

    /** Does not wait for a gateway. */
    void order(List<HostPath> named, Attachment.Mode mode) {
        List<String> gateways = named.stream().map(path -> path.gateway().name()).toList();
        List<String> addresses =
                named.get(0).isPlain() ? List.of(cluster.network().ownAddress()) : List.of();
        HostOrderRequest request =
                new HostOrderRequest(
                        HOST, gateways, mode, addresses, false, Optional.empty(), Optional.empty());
        order = Optional.of(hosts.order(VOLUME, request, Duration.ZERO));
    }

    void withdraw() {
        hosts.withdraw(VOLUME, HOST);
    }

    /** From now on, the order names only that gateway. */
    public void keepOnly(HostPath path) throws InterruptedException {
        disconnect(List.of(otherThan(path)));
        order(List.of(path), Attachment.Mode.READ_WRITE);
    }

    /** Undoes {@link #keepOnly}. */
    public void addSecondTo(HostPath path) throws InterruptedException {
        order(List.of(path, otherThan(path)), Attachment.Mode.READ_WRITE);
        connect(List.of(otherThan(path)));
    }

    /** Of headers and data, for the connections to come. */
    void useDigests(boolean wanted) {
        digests = wanted;
    }

    /** Returns when they serve, and {@link #DEVICE} is there. */
    void connect(List<HostPath> some) throws InterruptedException {
        connect(some, "");
    }

    /** The same with further options of the kernel, each after a comma. */
    void connect(List<HostPath> some, String more) throws InterruptedException {
        for (HostPath path : some) {
            String options =
                    String.join(
                            ",",
                            "transport=tcp,ctrl_loss_tmo=-1,reconnect_delay=1" + more,
                            "traddr=" + path.address() + ",trsvcid=" + path.uri().getPort(),
                            "nqn=" + order().subsystem(),
                            "hostnqn=" + HOST + ",hostid=" + HOST_ID);
            guest.run(
                    "echo %s%s >/dev/nvme-fabrics"
                            .formatted(options, digests ? ",hdr_digest,data_digest" : ""));
        }
        awaitServing(some);
        guest.run(
                "until [ -b /dev/nvme*n? ]; do usleep 50000; done; ln -sf /dev/nvme*n? " + DEVICE);
    }

    void disconnect(List<HostPath> some) throws InterruptedException {
        for (HostPath path : some) {
            Optional<Controller> controller = controller(path);
            if (controller.isPresent()) {
                guest.run("echo 1 >" + controller.get().folder() + "/delete_controller");
            }
        }
    }

    Optional<Controller> controller(HostPath path) throws InterruptedException {
        String line =
                "for c in /sys/class/nvme/*; do read a <$c/address || continue;"
                        + " [ ${a%%%%,*} = traddr=%s ] || continue; echo $c;"
                        + " for f in $c/state $c/nvme*/ana_state; do ! read v <$f || echo $v; done;"
                        + " done 2>/dev/null";
        List<String> said = guest.run(line.formatted(path.address())).lines().toList();
        return said.size() < 2
                ? Optional.empty()
                : Optional.of(
                        new Controller(
                                said.get(0), said.get(1), said.size() > 2 ? said.get(2) : ""));
    }

    /** Waits until the guest could use each of these paths. */
    public void awaitServing(List<HostPath> some) throws InterruptedException {
        for (HostPath path : some) {
            await(
                    "the guest's path to " + path,
                    () -> {
                        path.gateway().requireAlive();
                        return controller(path).filter(Controller::serves).isPresent();
                    });
        }
    }

    /** For a condition that asks the guest. */
    void await(String what, Cluster.Condition condition) throws InterruptedException {
        cluster.await(
                what,
                () -> {
                    if (condition.holds()) {
                        return true;
                    }
                    cluster.clock().pause(LOOK_INTERVAL);
                    return false;
                });
    }

    /** The kernel's warnings and worse, since this was last asked. */
    List<String> takeWarnings() throws InterruptedException {
        return guest.run("dmesg -rc | grep '^<[0-4]>' || true")
                .lines()
                .filter(line -> !line.contains("will reconnect forever"))
                .toList();
    }

    /** Lines of the form "name : value", as nvme-cli prints them. */
    Map<String, String> fields(String command) throws InterruptedException {
        return guest.run(command)
                .lines()
                .map(line -> line.split(":", 2))
                .filter(halves -> halves.length == 2)
                .collect(
                        Collectors.toMap(
                                halves -> halves[0].strip(),
                                halves -> halves[1].strip(),
                                (first, later) -> first));
    }

    static void demand(boolean holds, String otherwise) {
        if (!holds) {
            throw new PromiseBrokenException(otherwise);
        }
    }
}
