package io.mirach.admin.access;

/** Has the node that is asked join a cluster. */
public record NodeJoinRequest(String code) {
    public NodeJoinRequest {
        if (code == null) {
            throw new IllegalArgumentException("code is missing");
        }
    }
}
