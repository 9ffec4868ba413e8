package io.mirach.admin.move;

import io.mirach.admin.AdminCall;
import io.mirach.admin.Routes;

/** Builds the calls about a volume's move. Nothing is sent. */
public final class MoveCalls {
    private MoveCalls() {}

    public static AdminCall status(String name) {
        return AdminCall.get(Routes.path(MoveClient.MOVE, name));
    }

    public static AdminCall move(String name, MoveVolumeRequest request) {
        return AdminCall.repeatablePost(Routes.path(MoveClient.MOVE, name), request);
    }

    public static AdminCall cancel(String name) {
        return AdminCall.delete(Routes.path(MoveClient.MOVE, name));
    }

    public static AdminCall discardOld(String name) {
        return AdminCall.post(Routes.path(MoveClient.DISCARD_OLD, name));
    }
}
