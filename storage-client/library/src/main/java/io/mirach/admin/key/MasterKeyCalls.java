package io.mirach.admin.key;

import io.mirach.admin.AdminCall;
import io.mirach.admin.Routes;
import io.mirach.admin.backup.KeyCheckRequest;

/** Builds the calls about master keys. Nothing is sent. */
public final class MasterKeyCalls {
    public static final String KEYS = "/v1/master-keys";
    public static final String CHECK = KEYS + "/{name}/check";
    public static final String ROTATE = KEYS + "/{name}/rotate";
    public static final String DISABLE = KEYS + "/{name}/disable";
    public static final String ENABLE = KEYS + "/{name}/enable";
    public static final String ENCRYPT = Routes.PROJECT + "/encrypt";
    public static final String SHRED = Routes.PROJECT + "/shred";

    private MasterKeyCalls() {}

    public static AdminCall add(AddMasterKeyRequest request) {
        return AdminCall.repeatablePost(KEYS, request);
    }

    public static AdminCall check(String key, KeyCheckRequest request) {
        return AdminCall.repeatablePost(Routes.path(CHECK, key), request);
    }

    public static AdminCall rotate(String key) {
        return AdminCall.post(Routes.path(ROTATE, key));
    }

    public static AdminCall disable(String key) {
        return AdminCall.post(Routes.path(DISABLE, key));
    }

    public static AdminCall enable(String key) {
        return AdminCall.post(Routes.path(ENABLE, key));
    }

    public static AdminCall encrypt(String project) {
        return AdminCall.post(Routes.path(ENCRYPT, project));
    }

    public static AdminCall shred(String project, ShredProjectRequest request) {
        return AdminCall.repeatablePost(Routes.path(SHRED, project), request);
    }
}
