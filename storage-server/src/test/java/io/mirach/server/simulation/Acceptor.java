package io.mirach.server.simulation;

import io.mirach.admin.doubt.AcceptRequest;
import io.mirach.model.Volume;
import io.mirach.server.admin.http.IfMatch;
import io.mirach.server.admin.volume.NamedVolume;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Accepts the volumes that recoveries have marked, after a guest has tried to write to them. */
final class Acceptor {
    private final SimulatedCluster cluster;
    private final Guest guest;
    private final VolumeOwner owner;
    private CompletableFuture<Void> trying = CompletableFuture.completedFuture(null);
    private List<Volume> tried = List.of();
    private boolean createsOne = true;

    Acceptor(SimulatedCluster cluster, Guest guest, VolumeOwner owner) {
        this.cluster = cluster;
        this.guest = guest;
        this.owner = owner;
    }

    /**
     * Call it until it returns true.
     *
     * @param guestIsIdle whether nobody else uses the guest
     */
    boolean accept(boolean guestIsIdle) {
        if (!trying.isDone()) {
            return false;
        }
        // It is marked too if a survivor still votes alone.
        if (createsOne && !tried.isEmpty()) {
            createsOne = false;
            owner.create();
        }
        for (Volume volume : tried) {
            AcceptRequest request = new AcceptRequest(cluster.world.chance(0.3));
            NamedVolume named = new NamedVolume(volume.name(), IfMatch.ANY);
            cluster.order("accept " + volume.name(), api -> api.doubts().accept(named, request));
        }
        List<Volume> open =
                cluster.map()
                        .volumes()
                        .doubted()
                        .filter(volume -> volume.state() == Volume.State.AVAILABLE)
                        .toList();
        boolean ordered = !tried.isEmpty();
        tried = open;
        if (guestIsIdle && !open.isEmpty()) {
            trying = guest.process.start(() -> guest.tryDoubted(cluster.world.oneOf(open)));
            return false;
        }
        return !ordered && cluster.map().volumes().doubted().findAny().isEmpty();
    }
}
