package io.mirach.server.admin;

import io.mirach.admin.ClusterView;
import io.mirach.admin.InitRequest;
import io.mirach.admin.access.EnterRequest;
import io.mirach.admin.access.FoundRequest;
import io.mirach.admin.access.FoundingView;
import io.mirach.admin.access.JoinCheckRequest;
import io.mirach.admin.access.JoinCheckView;
import io.mirach.admin.access.JoinRequest;
import io.mirach.admin.access.JoinView;
import io.mirach.admin.access.NodeJoinRequest;
import io.mirach.admin.access.RekeyRequest;
import io.mirach.admin.access.RekeyView;
import io.mirach.admin.access.ResumeRequest;
import io.mirach.protocol.MirachException;
import java.util.Optional;

/** How a node comes into a cluster. Each step is safe to repeat. Blocks. Thread-safe. */
public interface ClusterFormation {
    /**
     * Forms an open cluster of nodes that belong to none.
     *
     * @param beyondLoopback whether they may listen where other machines reach them
     */
    ClusterView form(InitRequest request, boolean beyondLoopback);

    /** Begins a closed cluster here, and makes the codes for its other nodes. */
    FoundingView found(FoundRequest request);

    /** Begins to give the nodes of this node's cluster new keys, and makes their codes. */
    RekeyView rekey(RekeyRequest request);

    /** This node, and all others of a rekey, have joined. */
    void resume(ResumeRequest request);

    /** This node joins the cluster of a code. */
    FoundingView join(NodeJoinRequest request);

    /** Empty unless this node has begun a cluster or a rekey that lacks nodes. */
    Optional<JoinView> redeem(JoinRequest request);

    /** Empty as for {@link #redeem}. */
    Optional<JoinCheckView> check(JoinCheckRequest request);

    /** The last node to enter forms the cluster. Empty as for {@link #redeem}. */
    Optional<FoundingView> enter(String node, EnterRequest request);

    /**
     * The NOT_INITIALISED of a node that serves no cluster yet: what it waits for. Never blocks.
     */
    MirachException notInitialised();
}
