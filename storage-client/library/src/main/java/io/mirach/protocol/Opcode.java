package io.mirach.protocol;

import io.mirach.model.trust.Permission;
import java.util.Optional;

/** What a frame asks for. Numbers go over the wire and never change. */
public enum Opcode {
    /** First on every connection; body {@link io.mirach.protocol.cluster.Hello}. */
    HELLO(1, Permission.LOCATE),
    /** The answer is as long, up to 10,000 bytes. */
    PING(2, Permission.LOCATE),

    WRITE(16, Permission.USE_BLOCKS),
    ZERO(17, Permission.USE_BLOCKS),
    READ(18, Permission.USE_BLOCKS),
    BLOCK_STATUS(19, Permission.USE_BLOCKS),

    /** Whether the receiver leads a placement group. Body: its u32 id. Reply: the data dir. */
    LEADS(20, Permission.USE_BLOCKS),
    /** Asks a group's leader for a {@link io.mirach.protocol.data.Permit}. */
    GET_PERMIT(21, Permission.USE_BLOCKS),
    /** An attachment will use no permit again. The reply is empty. */
    RETURN_PERMIT(22, Permission.USE_BLOCKS),
    /** As LEADS, for the meta group. The body is empty. */
    LEADS_META(23, Permission.USE_BLOCKS),
    /** Long poll for a newer cluster map. */
    GET_MAP(32, Permission.USE_BLOCKS),
    REGISTER_GATEWAY(33, Permission.OFFER),
    ATTACH(34, Permission.USE_BLOCKS),
    DETACH(35, Permission.USE_BLOCKS),
    /** One gateway's sign of life for all of its attachments. */
    RENEW_ATTACHMENTS(36, Permission.USE_BLOCKS),

    /** What a node outside of the meta group needs to know of some volumes. */
    GET_HEADS(37, Permission.REPLICATE),
    /** Long poll for whom the cluster trusts. */
    GET_TRUST(38, Permission.FOLLOW_TRUST),
    /** A new certificate for the caller's key. */
    CERTIFY(39, Permission.RENEW),
    /** A gateway of a host order asks for that host's attachment. */
    TAKE_OVER(40, Permission.OFFER),
    /** A gateway of a host order asks for that order's secrets. */
    GET_HOST_SECRETS(41, Permission.OFFER),
    /** A gateway passes on a host's reservation command. */
    RESERVE(42, Permission.OFFER),

    /**
     * A gateway names the nodes that it cannot reach. A member of the meta group tells those nodes,
     * and the meta leader.
     */
    COMPLAIN(43, Permission.OFFER),
    /** A complaint that is passed on. */
    COMPLAINT(44, Permission.REPLICATE),
    /** The data key of an encrypted volume; to the meta leader. */
    GET_DATA_KEY(45, Permission.USE_BLOCKS),
    /** Whether the receiver can unwrap a key. The reply is empty. */
    PROBE_KEY(46, Permission.REPLICATE),
    /** The destination of a live migration is about to write. */
    ARRIVE(47, Permission.USE_BLOCKS),
    /** A node's heartbeat to the meta leader. */
    HEARTBEAT(48, Permission.REPLICATE),
    /** A change of the cluster map, passed on to the meta leader. */
    META_CHANGE(49, Permission.REPLICATE),
    /** Create or remove the receiver's replica of a group. */
    CREATE_REPLICA(50, Permission.REPLICATE),
    REMOVE_REPLICA(51, Permission.REPLICATE),
    /**
     * Log an order in a placement group (open or drop a volume, set an admission): sent to its
     * leader.
     */
    GROUP_ORDER(52, Permission.REPLICATE),
    TRANSFER_LEADERSHIP(53, Permission.REPLICATE),
    /** Claims to lead, see io.mirach.raft.ReadLease. */
    LEASE_CLAIMS(54, Permission.REPLICATE),
    /** What each volume stores in the receiver's replicas of some groups. */
    STORED_BYTES(55, Permission.REPLICATE),
    /** A replica is brought up from the state of the group's leader: begin, read on, end. */
    BACKFILL_OPEN(56, Permission.REPLICATE),
    BACKFILL_READ(57, Permission.REPLICATE),
    BACKFILL_CLOSE(58, Permission.REPLICATE),
    /** Change who belongs to a group that the receiver leads. */
    CHANGE_MEMBERS(59, Permission.REPLICATE),
    /** Create the receiver's replica of a group that others have, to follow without a vote. */
    CREATE_LEARNER(60, Permission.REPLICATE),
    /** What a replica of the receiver's holds as of one entry of its log, as a digest. */
    DIGEST(61, Permission.REPLICATE),
    /** What the receiver's replica holds of a block that is damaged elsewhere. */
    COPY_BLOCK(62, Permission.REPLICATE),
    /** Go on as another group from what the receiver's replica of a group without majority has. */
    SUCCEED_REPLICA(63, Permission.REPLICATE),
    /** What the receiver says of its key, its trust, its callers and its audit log. */
    INSPECT(64, Permission.REPLICATE),
    /** Whether a caller may use the blocks of a volume; to a member of the meta group. */
    MAY_USE(65, Permission.REPLICATE),
    /** As READ, but the head needs no epoch: for a look at what a volume begins with. */
    PEEK(66, Permission.REPLICATE),
    // 67 is a question of release 0.6.0 about its read leases.
    /** What time it is at the receiver, a member of the meta group. */
    READ_CLOCK(68, Permission.REPLICATE),
    /** Delete the log that the receiver keeps of an outvoted replica. */
    DISCARD_OUTVOTED(72, Permission.REPLICATE),
    /** Begin a round of a copy in place; BACKFILL_READ and BACKFILL_CLOSE follow. */
    BACKFILL_ROUND(81, Permission.REPLICATE),
    /** How much a group that the receiver leads needs a replica that is brought up. */
    BACKFILL_NEED(82, Permission.REPLICATE),
    /** Which meta group the receiver follows. */
    META_FOLLOWED(90, Permission.REPLICATE),
    /** What the receiver has of the meta group, for its recovery. */
    META_REMAINS(91, Permission.REPLICATE),
    /** The volumes and snapshots of a placement group that the receiver leads. */
    LIST_VOLUMES(92, Permission.REPLICATE),
    /** What the source of a move holds of its slots; from the target's leader. */
    READ_MOVING_SLOTS(93, Permission.REPLICATE),
    /** Has a group's leader work on a move, and tell how far it is. */
    TEND_MOVE(94, Permission.REPLICATE),
    /** How much the slots of a group hold, by family. */
    SURVEY_SLOTS(95, Permission.REPLICATE),
    /** What the receiver has served since it was last asked. */
    REPORT_LOAD(100, Permission.REPLICATE),
    /** The samples of the last hour that the sender lacks; to a member of the meta group. */
    READ_HISTORY(101, Permission.REPLICATE),
    /** Times the client network, and carries the sender's verdicts on the receiver. */
    PROBE(110, Permission.REPLICATE),
    /** The sender's news of ended console sessions, and what the receiver knows of them. */
    LOGOUTS(125, Permission.REPLICATE);

    private final int number;
    private final Permission permission;

    Opcode(int number, Permission permission) {
        this.permission = permission;
        this.number = number;
    }

    /** What its sender must have. */
    public Permission permission() {
        return permission;
    }

    public int number() {
        return number;
    }

    public static Optional<Opcode> ofNumber(int number) {
        for (Opcode opcode : values()) {
            if (opcode.number == number) {
                return Optional.of(opcode);
            }
        }
        return Optional.empty();
    }
}
