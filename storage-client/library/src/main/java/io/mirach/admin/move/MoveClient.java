package io.mirach.admin.move;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminCalls;
import io.mirach.admin.AdminClient;
import io.mirach.admin.Routes;
import io.mirach.admin.pool.PoolCalls;
import io.mirach.protocol.MirachException;
import java.util.List;

/** Speaks the API's part about moves. It blocks and fails as its {@link AdminClient} does. */
public final class MoveClient {
    public static final String MOVE = Routes.VOLUME + "/move";
    public static final String PREVIEW = MOVE + "/preview";
    public static final String DISCARD_OLD = MOVE + "/discard-old";
    public static final String MOVES = "/v1/moves";
    public static final String SLOT_MOVES = "/v1/slot-moves";

    private final AdminCalls calls;

    public MoveClient(AdminClient client) {
        this.calls = client.calls();
    }

    /**
     * Returns at once. It may be repeated; naming the pool that the volume is leaving cancels its
     * move.
     */
    public VolumeMoveView move(String name, MoveVolumeRequest request) {
        return calls.one(MoveCalls.move(name, request), VolumeMoveView.class);
    }

    /** Answers or fails as {@link #move} would, and changes nothing. */
    public VolumeMoveView preview(String name, MoveVolumeRequest request) {
        return calls.one(
                AdminCall.repeatablePost(Routes.path(PREVIEW, name), request),
                VolumeMoveView.class);
    }

    public VolumeMoveView status(String name) {
        return calls.one(MoveCalls.status(name), VolumeMoveView.class);
    }

    /** Has what has moved go back. Fails with CONFLICT if the volume is not moving. */
    public VolumeMoveView cancel(String name) {
        return calls.one(MoveCalls.cancel(name), VolumeMoveView.class);
    }

    /** Deletes the old copy that was kept because it differed from the new one. */
    public VolumeMoveView discardOld(String name) {
        return calls.one(MoveCalls.discardOld(name), VolumeMoveView.class);
    }

    /** The volumes that change their pool, by name. */
    public List<VolumeMoveView> all() {
        return calls.all(MOVES, VolumeMoveView.class);
    }

    /** For reports that are still useful without it: none if the cluster cannot tell. */
    public SlotMovesView slotsIfKnown() {
        try {
            return calls.one(AdminCall.get(SLOT_MOVES), SlotMovesView.class);
        } catch (MirachException unknown) {
            return SlotMovesView.NONE;
        }
    }

    /** Returns at once. The pool's placement groups are removed within minutes. */
    public void removePool(String name) {
        calls.call(PoolCalls.remove(name));
    }
}
