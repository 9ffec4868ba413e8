package io.mirach.admin.sso;

import io.mirach.admin.AdminCall;

/** Builds the calls about single sign-on. Nothing is sent. */
public final class SsoCalls {
    public static final String SETTINGS = "/v1/sso";
    public static final String LOGIN = SETTINGS + "/login";
    public static final String TOKEN = SETTINGS + "/token";

    private SsoCalls() {}

    /** The answer is an {@link SsoView}. */
    public static AdminCall show() {
        return AdminCall.get(SETTINGS);
    }

    /** The answer is an {@link SsoView}. */
    public static AdminCall set(SetSsoRequest request) {
        return AdminCall.repeatablePost(SETTINGS, request);
    }

    public static AdminCall remove() {
        return AdminCall.delete(SETTINGS);
    }

    /** The answer is an {@link SsoLoginView}. */
    public static AdminCall begin(SsoLoginRequest request) {
        return AdminCall.repeatablePost(LOGIN, request);
    }

    /** The answer is an {@link SsoTokenView}. */
    public static AdminCall finish(SsoTokenRequest request) {
        return AdminCall.repeatablePost(TOKEN, request);
    }
}
