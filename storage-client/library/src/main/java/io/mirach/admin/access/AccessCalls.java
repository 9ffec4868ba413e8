package io.mirach.admin.access;

import io.mirach.admin.AdminCall;
import io.mirach.admin.Routes;
import java.util.Optional;

/** Builds the calls that change who has access. Nothing is sent. */
public final class AccessCalls {
    private AccessCalls() {}

    public static AdminCall found(FoundRequest request) {
        return AdminCall.post(Routes.CLUSTER_FOUND, request);
    }

    public static AdminCall rekey(RekeyRequest request) {
        return AdminCall.post(Routes.CLUSTER_REKEY, request);
    }

    public static AdminCall joinNode(NodeJoinRequest request) {
        return AdminCall.post(Routes.NODE_JOIN, request);
    }

    public static AdminCall secure() {
        return AdminCall.post(Routes.CLUSTER_SECURE, ForceRequest.of(false));
    }

    public static AdminCall close(boolean force) {
        return AdminCall.post(Routes.CLUSTER_CLOSE, ForceRequest.of(force));
    }

    public static AdminCall reopen() {
        return AdminCall.post(Routes.CLUSTER_REOPEN, ForceRequest.of(false));
    }

    public static AdminCall invite(GrantRequest request) {
        return AdminCall.post(Routes.CODES, request);
    }

    public static AdminCall createToken(GrantRequest request) {
        return AdminCall.post(Routes.TOKENS, request);
    }

    public static AdminCall revoke(String kind, String name, boolean force) {
        return AdminCall.delete(Routes.revocation(kind, name, force));
    }

    public static AdminCall confirm() {
        return new AdminCall("POST", Routes.ACCESS_CONFIRM, Optional.empty(), true);
    }

    public static AdminCall rotate(RotateRequest request) {
        return AdminCall.post(Routes.CA, request);
    }
}
