package io.mirach.raft.ratis.peer;

import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.server.ServerFactory;
import org.apache.ratis.server.impl.AppendAnswers;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;

/** Makes the parts of a {@link PeerTransport}. */
public final class PeerTransportFactory implements ServerFactory {
    private static final String SETTINGS = "mirach.peer-settings";

    private final PeerTransport type;
    private final PeerSettings settings;

    PeerTransportFactory(PeerTransport type, Parameters parameters) {
        this.type = type;
        this.settings = parameters.get(SETTINGS, PeerSettings.class);
    }

    /** The only way to hand something to a factory that Ratis makes. */
    public static Parameters parameters(PeerSettings settings) {
        Parameters parameters = new Parameters();
        parameters.put(SETTINGS, settings, PeerSettings.class);
        return parameters;
    }

    /** To be called once for each replica, before it hears of its leader. */
    public static void prepare(RaftServer.Division division) {
        PeerRpc rpc = (PeerRpc) division.getRaftServer().getServerRpc();
        AppendAnswers.makeOn(rpc.answeringLoop(), division);
    }

    /** On which leaders send their entries. */
    public static ScheduledExecutorService sendingLoop(RaftServer server) {
        return ((PeerRpc) server.getServerRpc()).askingLoop();
    }

    /** See {@link io.mirach.raft.RaftHost#reach}. */
    public static void reach(RaftServer server, UUID peer, String address) {
        ((PeerRpc) server.getServerRpc()).reach(peer, HostPort.parse(address));
    }

    /** Asks a peer about its replica. Never fails: empty if it gives no answer in time. */
    public static CompletableFuture<Optional<Standing>> standing(
            RaftServer server, UUID group, UUID peer) {
        return ((PeerRpc) server.getServerRpc()).standing(group, peer);
    }

    public static Exchanges exchanges(RaftServer server) {
        return ((PeerRpc) server.getServerRpc()).exchanges();
    }

    /** See {@link io.mirach.raft.RaftHost#abandon}. */
    public static void silence(RaftServer server) {
        ((PeerRpc) server.getServerRpc()).silence();
    }

    @Override
    public RpcType getRpcType() {
        return type;
    }

    @Override
    public RaftServerRpc newRaftServerRpc(RaftServer server) {
        return new PeerRpc(type, server, settings);
    }

    @Override
    public LogAppender newLogAppender(
            RaftServer.Division server, LeaderState leader, FollowerInfo follower) {
        PeerRpc rpc = (PeerRpc) server.getRaftServer().getServerRpc();
        PeerAppender appender =
                new PeerAppender(
                        server,
                        leader,
                        follower,
                        rpc.link(follower),
                        () -> rpc.contradicts(server.getMemberId().getGroupId(), follower));
        if (server.getStateMachine() instanceof PeerAppender.Listener listener) {
            listener.addAppender(appender);
        }
        return appender;
    }
}
