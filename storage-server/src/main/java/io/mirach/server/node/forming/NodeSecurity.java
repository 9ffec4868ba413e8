package io.mirach.server.node.forming;

import io.mirach.client.transport.ClusterSocket;
import io.mirach.client.transport.NodeAddress;
import io.mirach.model.ClusterImage;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Permission;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Trust;
import io.mirach.os.LocalPeers;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.raft.PeerConnections;
import io.mirach.server.cluster.FormerKeys;
import io.mirach.server.node.config.NodeConfig;
import io.mirach.server.node.dir.NodeIdentity;
import io.mirach.server.security.Certificates;
import io.mirach.server.security.Logouts;
import io.mirach.server.security.RefusalLog;
import io.mirach.server.time.ClusterClock;
import io.mirach.tls.Authenticator;
import io.mirach.tls.Credentials;
import io.mirach.tls.Keyring;
import io.mirach.tls.Neighbours;
import io.mirach.tls.Pem;
import io.mirach.tls.PrivateFiles;
import io.mirach.tls.Visitor;
import io.netty.channel.Channel;
import java.io.IOException;
import java.nio.file.Path;
import java.security.KeyPair;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * A node's keyring and all that rests on it. A node with a state-dir is closed until it has joined,
 * unless its data dirs belong to a cluster that was never secured. Thread-safe.
 *
 * @param hosts what its certificate has to name
 * @param clock by which tokens and all else expire
 */
public record NodeSecurity(
        Keyring keyring,
        Credentials credentials,
        Authenticator authenticator,
        RefusalLog refusals,
        List<String> hosts,
        ClusterClock clock,
        Logouts logouts) {
    private static final String ENDPOINTS = "rekey-endpoints";

    /** Fails with INVALID_CONFIG or WRONG_CLUSTER. */
    public static NodeSecurity open(NodeConfig config, NodeIdentity identity) {
        Keyring keyring =
                config.security()
                        .stateDir()
                        .map(folder -> keyring(folder, config))
                        .orElse(Keyring.NONE);
        if (keyring.folder().isEmpty() && identity.isSecured()) {
            throw new MirachException(
                            ErrorCode.INVALID_CONFIG,
                            "node '"
                                    + config.name()
                                    + "' belongs to a secured cluster, and has no state-dir")
                    .withRemedy("name the folder with its key as state-dir");
        }
        Optional<UUID> trusted = keyring.trust().map(Trust::clusterId);
        Optional<UUID> stored = identity.clusterId();
        if (trusted.isPresent() && stored.isPresent() && !trusted.equals(stored)) {
            throw new MirachException(
                            ErrorCode.WRONG_CLUSTER,
                            "the state-dir belongs to cluster "
                                    + trusted.get()
                                    + ", and the data dirs to "
                                    + stored.get())
                    .withRemedy("name the state-dir that this node had, or an empty one");
        }
        Runnable mark = () -> keyring.trust().ifPresent(trust -> identity.markSecured());
        keyring.onChange(mark);
        mark.run();
        ClusterClock clock = new ClusterClock(Scheduler::wallTimeMs, Scheduler::nanoTime);
        RefusalLog refusals = new RefusalLog(clock::millis);
        return new NodeSecurity(
                keyring,
                Credentials.ofMachine(keyring),
                new Authenticator(
                        keyring,
                        () ->
                                keyring.folder().isPresent()
                                        && (identity.isSecured() || identity.clusterId().isEmpty()),
                        refusals,
                        clock::millis,
                        config.security().refuseOtherUsers() ? ownUsers() : Neighbours.ALL),
                refusals,
                Stream.of(config.httpAddress(), config.nativeAddress())
                        .map(NodeAddress::host)
                        .distinct()
                        .toList(),
                clock,
                new Logouts(keyring, identity::level, clock::millis));
    }

    /** Its two threads are daemons, and last as long as the process. */
    private static Neighbours ownUsers() {
        LocalPeers peers = new LocalPeers();
        return (remote, local) ->
                peers.ownerTrustingGroup(remote, local).thenApply(owner -> !owner.isOtherUser());
    }

    private static Keyring keyring(Path folder, NodeConfig config) {
        try {
            PrivateFiles.requireFolder(folder);
        } catch (IOException e) {
            throw new MirachException(
                    ErrorCode.INVALID_CONFIG, "cannot use state-dir " + folder + ": " + e, e);
        }
        Keyring keyring = Keyring.open(folder);
        if (keyring.chain().isEmpty()) {
            keyring.certify(
                    Certificates.selfSigned(config.name(), keyring.makeKey(), Scheduler.now()));
        }
        return keyring;
    }

    /** Whether the node has lost its state-dir, and must join again before it takes part. */
    public boolean awaitsJoin() {
        return keyring.trust().isEmpty() && authenticator.isClosed();
    }

    /** Whether it has joined a rekey, and takes no part until all others have. */
    public boolean awaitsOthers() {
        return keyring.trustVersion() == Trust.GATHERING;
    }

    /** A rekey takes no key that the log may name, or may have revoked. */
    void renewKey(String node) {
        FormerKeys.addPresent(keyring);
        KeyPair key = Pem.newKey();
        keyring.replaceKey(key, Certificates.selfSigned(node, key, Scheduler.now()));
    }

    /** Where the nodes were at the last rekey; the map may still have older addresses. Blocks. */
    public List<HttpEndpoint> rekeyedAt() throws IOException {
        return keyring.folder().isEmpty()
                ? List.of()
                : PrivateFiles.read(keyring.folder().get().resolve(ENDPOINTS))
                        .orElse("")
                        .lines()
                        .map(HttpEndpoint::parse)
                        .toList();
    }

    void noteRekeyedAt(List<HttpEndpoint> endpoints) throws IOException {
        PrivateFiles.replace(
                keyring.folder().orElseThrow().resolve(ENDPOINTS),
                String.join("\n", endpoints.stream().map(HttpEndpoint::toString).toList()));
    }

    /** For the replicas' connections. */
    public PeerConnections peers(Supplier<ClusterImage> topology) {
        return new PeerConnections() {
            @Override
            public void connected(Channel channel) {
                ClusterSocket.setUp(channel);
                credentials.secure(channel);
            }

            @Override
            public void accepted(Channel channel) {
                ClusterSocket.setUp(channel);
                authenticator.accept(channel);
            }

            @Override
            public boolean admits(Channel channel, UUID peer) {
                Caller caller = Visitor.of(channel).greets(Optional.empty());
                // A data dir that this node has not heard of yet may be any node's.
                boolean own =
                        caller.role() != Role.NODE
                                || topology.get()
                                        .nodeOfDataDir(peer)
                                        .map(node -> node.name().equals(caller.name()))
                                        .orElse(true);
                if (caller.may(Permission.REPLICATE) && own) {
                    return true;
                }
                authenticator.refused(caller, "replicate as " + peer, ErrorCode.FORBIDDEN);
                return false;
            }
        };
    }
}
