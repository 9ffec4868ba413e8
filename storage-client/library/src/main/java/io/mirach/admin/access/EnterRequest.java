package io.mirach.admin.access;

/** A node whose key is trusted asks to be made a member. */
public record EnterRequest(String httpAddress) {
    public EnterRequest {
        if (httpAddress == null) {
            throw new IllegalArgumentException("httpAddress is missing");
        }
    }
}
