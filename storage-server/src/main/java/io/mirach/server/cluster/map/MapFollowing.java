package io.mirach.server.cluster.map;

import io.mirach.client.MapPoll;
import io.mirach.client.transport.NodeConnections;
import io.mirach.client.transport.Pulse;
import io.mirach.model.ClusterImage;
import io.mirach.protocol.cluster.MapScope;
import io.mirach.protocol.scheduler.Scheduler;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the topology of a node up to date while it is no member of the meta group, by long polls at
 * the members in turn. Confined to the map thread.
 */
public final class MapFollowing {
    private static final Logger LOG = LoggerFactory.getLogger(MapFollowing.class);
    private static final Duration POLL = Duration.ofSeconds(10);
    private static final Duration PAUSE = Duration.ofMillis(500);

    /** What a node has to ask others for. */
    public enum Need {
        /** Its replica of the meta group supplies the map. */
        NOTHING,
        TOPOLOGY,
        /** It serves nothing until it knows that its topology is the current one. */
        TOPOLOGY_AT_ONCE
    }

    private final ClusterMap map;
    private final NodeAddresses addresses;
    private final NodeConnections connections;
    private final ScheduledExecutorService thread;
    private final Supplier<Need> need;
    private int turn;

    public MapFollowing(
            ClusterMap map,
            NodeAddresses addresses,
            NodeConnections connections,
            ScheduledExecutorService mapThread,
            Supplier<Need> need) {
        this.map = map;
        this.addresses = addresses;
        this.connections = connections;
        this.thread = mapThread;
        this.need = need;
    }

    /** Ends with the map thread. */
    public void start() {
        thread.execute(this::poll);
    }

    private void poll() {
        List<String> members = addresses.image().metaAddresses();
        Need now = need.get();
        if (now == Need.NOTHING || members.isEmpty()) {
            again(PAUSE);
            return;
        }
        ClusterImage before = map.topology();
        MapPoll member =
                MapPoll.at(members.get(Math.floorMod(turn++, members.size())), connections, thread);
        ask(member, now)
                .whenComplete(
                        (done, failure) -> {
                            if (failure != null) {
                                LOG.debug("no cluster map", failure);
                            }
                            // A member that answers at once with nothing new must not make this
                            // spin.
                            again(
                                    map.topology().version() > before.version()
                                            ? Duration.ZERO
                                            : PAUSE);
                        });
    }

    private CompletableFuture<Void> ask(MapPoll member, Need now) {
        MapPoll.Known known = new MapPoll.Known(map.topology().topology(), MapScope.TOPOLOGY);
        return member.part(
                        Optional.of(known),
                        MapScope.TOPOLOGY,
                        now == Need.TOPOLOGY ? Pulse.shorten(POLL) : Duration.ofMillis(100))
                .thenAccept(
                        answer -> answer.map(MapPoll.Known::image).ifPresent(map::publishTopology));
    }

    private void again(Duration pause) {
        Scheduler.scheduleUnlessStopped(
                thread, this::poll, Pulse.shorten(pause).toMillis(), TimeUnit.MILLISECONDS);
    }
}
