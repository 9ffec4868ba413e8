package io.mirach.admin.alert;

import io.mirach.admin.AdminCall;
import io.mirach.model.alert.AlertTarget;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;

/** Builds the calls about alert targets. Nothing is sent. */
public final class AlertCalls {
    public static final String TARGETS = "/v1/alert-targets";
    public static final String TARGET = TARGETS + "/{name}";
    public static final String TEST = TARGET + "/test";

    private AlertCalls() {}

    /** The answer is an {@link AlertTargetView}. */
    public static AdminCall add(AddAlertRequest request) {
        return AdminCall.repeatablePost(TARGETS, request);
    }

    /** The answer is an {@link AlertTargetView}. */
    public static AdminCall test(String name) {
        return AdminCall.post(path(name) + "/test");
    }

    public static AdminCall remove(String name) {
        return AdminCall.delete(path(name));
    }

    private static String path(String name) {
        try {
            AlertTarget.checkName(name);
        } catch (IllegalArgumentException e) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, String.valueOf(e.getMessage()), e)
                    .withRemedy("mirach alert ls");
        }
        return TARGETS + "/" + name;
    }
}
