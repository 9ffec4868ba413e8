package io.mirach.ops.chaos.fault;

import io.mirach.admin.AddDiskRequest;
import io.mirach.admin.DiskClient;
import io.mirach.admin.DiskDutyRequest;
import io.mirach.admin.DiskView;
import io.mirach.admin.PgView;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.cluster.ClusterNode;
import io.mirach.ops.chaos.cluster.PowerLossDisk;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/** One of a node's disks, and what is demanded of the cluster while it is struck. */
final class StruckDisk {
    private final Fault.Scene scene;
    private final Cluster cluster;
    private final DiskClient client;
    private final ClusterNode node;
    private final UUID id;
    private final PowerLossDisk device;
    private final Set<Integer> groups;

    /** Draws a disk of the node that holds a replica; mostly one that leads. */
    StruckDisk(Fault.Scene scene, ClusterNode node) throws InterruptedException {
        this.scene = scene;
        this.cluster = scene.cluster();
        this.client = new DiskClient(cluster.admin());
        this.node = node;
        List<PgView> all = awaitRest();
        List<PgView.Member> own =
                all.stream()
                        .flatMap(group -> group.members().stream())
                        .filter(member -> member.node().equals(node.name()))
                        .toList();
        List<PgView.Member> leaders =
                own.stream().filter(member -> member.role().equals("LEADER")).toList();
        List<PgView.Member> among =
                leaders.isEmpty() || scene.random().nextInt(4) == 0 ? own : leaders;
        this.id = among.get(scene.random().nextInt(among.size())).dataDir();
        this.groups =
                all.stream()
                        .filter(
                                group ->
                                        group.members().stream()
                                                .anyMatch(member -> member.dataDir().equals(id)))
                        .map(PgView::id)
                        .collect(Collectors.toSet());
        Path path = Path.of(awaitState(DiskView.State.SERVING).path());
        this.device =
                node.disks().stream()
                        .filter(disk -> disk.path().equals(path))
                        .findFirst()
                        .orElseThrow();
    }

    /** A replica that came to the disk later would be taken for one of the others. */
    private List<PgView> awaitRest() throws InterruptedException {
        List<PgView> all = new ArrayList<>();
        cluster.await(
                "replicas to stop moving",
                () -> {
                    all.clear();
                    all.addAll(cluster.admin().placementGroups());
                    return Replacement.isWhole(all);
                });
        return all;
    }

    ClusterNode node() {
        return node;
    }

    PowerLossDisk device() {
        return device;
    }

    /** The placement groups that had a replica on it. */
    Set<Integer> groups() {
        return groups;
    }

    void pull() throws InterruptedException {
        device.pull(scene.random().nextLong(Long.MAX_VALUE));
    }

    private Optional<DiskView> view() {
        return client.of(node.name()).stream()
                .filter(disk -> disk.id().equals(Optional.of(id)))
                .findFirst();
    }

    DiskView awaitState(DiskView.State state) throws InterruptedException {
        List<DiskView> found = new ArrayList<>();
        cluster.await(
                "disk " + id + " to be " + state,
                () -> view().filter(disk -> disk.state() == state).map(found::add).orElse(false));
        return found.get(0);
    }

    /** Waits until its replicas are elsewhere and all groups are whole. The workload goes on. */
    void awaitEmpty() throws InterruptedException {
        cluster.await(
                "the replicas of " + this + " to be rebuilt",
                () -> {
                    scene.workload().confirmAll();
                    return view().filter(disk -> disk.replicas() == 0).isPresent()
                            && Replacement.isWhole(cluster.admin().placementGroups());
                });
    }

    /** Waits until the status names it, and it alone is in that state. */
    void awaitAlone(DiskView.State state) throws InterruptedException {
        awaitState(state);
        awaitServing(node.disks().size() - 1);
        cluster.await(
                "the status to name " + this,
                () ->
                        cluster.admin()
                                .status()
                                .reasons()
                                .toString()
                                .contains(device.path().toString()));
    }

    private void awaitServing(int count) throws InterruptedException {
        cluster.await(
                count + " disks of " + node.name() + " to serve",
                () ->
                        client.of(node.name()).stream()
                                        .filter(disk -> disk.state() == DiskView.State.SERVING)
                                        .count()
                                == count);
    }

    void drain() throws InterruptedException {
        cluster.await(
                this + " to be draining",
                () -> client.setDuty(node.name(), id, new DiskDutyRequest(true)).draining());
    }

    void remove() throws InterruptedException {
        cluster.await(
                this + " to be removed",
                () -> {
                    if (view().isPresent()) {
                        client.remove(node.name(), id);
                    }
                    return view().isEmpty();
                });
    }

    /** Mounts an empty disk where it was pulled, adds that, and waits until it is used. */
    void replace() throws InterruptedException {
        device.replace();
        AddDiskRequest request = new AddDiskRequest(device.path().toString());
        cluster.await(
                "a new " + this + " to be added",
                () -> client.add(node.name(), request).id().isPresent());
        awaitServing(node.disks().size());
        cluster.await(
                "the new " + this + " to get a replica",
                () -> {
                    scene.workload().confirmAll();
                    return client.of(node.name()).stream()
                            .anyMatch(
                                    disk ->
                                            disk.path().equals(request.path())
                                                    && disk.replicas() > 0);
                });
    }

    void startNode() throws InterruptedException {
        node.start();
        cluster.awaitAnswer(node);
    }

    @Override
    public String toString() {
        return device.path().getFileName().toString();
    }
}
