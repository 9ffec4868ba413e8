package io.mirach.server.recovery;

import io.mirach.admin.NodeInitRequest;
import io.mirach.client.transport.NodeRequests;
import io.mirach.model.ClusterImage;
import io.mirach.model.StorageNode;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.Opcode;
import io.mirach.server.cluster.map.NodeAddresses;
import io.mirach.server.metadata.MetaGeneration;
import io.mirach.server.transport.GenerationNotice;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out that the meta group was recovered, by asking other nodes which one they follow. Former
 * members that return together could elect a leader. So a member asks all nodes before it acts as
 * one, and a leader goes on asking. Thread-safe, but for {@link #tick}; never blocks.
 */
public final class GenerationWatch {
    /** Between two calls of {@link #tick}. */
    public static final Duration INTERVAL = Duration.ofSeconds(2);

    /**
     * The answer to META_FOLLOWED.
     *
     * @param members where to ask for its map
     */
    public record Followed(UUID metaGroupId, List<NodeInitRequest.MetaMember> members) {}

    private static final Logger LOG = LoggerFactory.getLogger(GenerationWatch.class);

    private final UUID metaGroupId;
    private final Supplier<ClusterImage> topology;
    private final NodeRequests nodes;
    private volatile Optional<Followed> newer = Optional.empty();
    private volatile boolean hasAsked;
    private volatile boolean shutOut;
    private int turn;

    /**
     * @param metaGroupId the one with which this node has started
     */
    public GenerationWatch(UUID metaGroupId, Supplier<ClusterImage> topology, NodeRequests nodes) {
        this.metaGroupId = metaGroupId;
        this.topology = topology;
        this.nodes = nodes;
    }

    /** Whether this node may act as a member of its meta group. */
    public boolean isCurrent() {
        return hasAsked && !shutOut && newer.isEmpty();
    }

    /** The meta group that has taken the place of this node's. */
    public Optional<Followed> newer() {
        return newer;
    }

    /** What this node tells others. */
    public Followed followed() {
        return newer.orElseGet(
                () -> new Followed(metaGroupId, NodeAddresses.metaMembers(topology.get())));
    }

    /** Takes note of a meta group that exists. */
    public synchronized void heard(Followed told) {
        if (MetaGeneration.isMeta(told.metaGroupId(), metaGroupId)
                && MetaGeneration.of(told.metaGroupId())
                        > MetaGeneration.of(newer.map(Followed::metaGroupId).orElse(metaGroupId))) {
            newer = Optional.of(told);
        }
    }

    /**
     * @param isMember whether this node has a replica of the meta group
     */
    public void start(boolean isMember) {
        ask(isMember ? addresses() : List.of()).whenComplete((all, failure) -> hasAsked = true);
    }

    /**
     * @param leads whether this node leads the meta group
     * @param unanswered whether no meta leader answers it
     */
    public void tick(boolean leads, boolean unanswered) {
        Set<String> asked = new HashSet<>(unanswered ? topology.get().metaAddresses() : List.of());
        List<String> all = leads || unanswered ? addresses() : List.of();
        if (!all.isEmpty()) {
            asked.add(all.get(Math.floorMod(turn++, all.size())));
        }
        ask(asked);
    }

    private List<String> addresses() {
        return topology.get().nodes().values().stream().map(StorageNode::nativeAddress).toList();
    }

    private CompletableFuture<?> ask(Collection<String> addresses) {
        return CompletableFuture.allOf(
                addresses.stream().map(this::ask).toArray(CompletableFuture[]::new));
    }

    private CompletableFuture<?> ask(String address) {
        return nodes.request(address, Opcode.META_FOLLOWED, Unpooled.EMPTY_BUFFER, INTERVAL)
                .thenAccept(body -> heard(JsonBody.decode(body, Followed.class)))
                .whenComplete(
                        (done, failure) ->
                                Optional.ofNullable(failure)
                                        .flatMap(GenerationNotice::in)
                                        .ifPresent(this::refusedBy));
    }

    private void refusedBy(long generation) {
        if (!shutOut && generation > MetaGeneration.of(metaGroupId)) {
            shutOut = true;
            LOG.error("The metadata group was recovered, and the cluster refuses this node's key");
        }
    }
}
