package io.mirach.admin.doubt;

import io.mirach.admin.AdminCall;
import io.mirach.admin.ExportRequest;
import io.mirach.admin.Routes;

/** Builds the calls about a doubtful volume. Nothing is sent. */
public final class DoubtCalls {
    public static final String ACCEPT = Routes.VOLUME + "/accept";
    public static final String REPAIR = Routes.VOLUME + "/repair";

    private DoubtCalls() {}

    /** Not repeatable: a late copy would accept what a later recovery has lost. */
    public static AdminCall accept(String volume, AcceptRequest request) {
        return AdminCall.post(Routes.path(ACCEPT, volume), request);
    }

    public static AdminCall repair(String volume, ExportRequest request) {
        return AdminCall.post(Routes.path(REPAIR, volume), request);
    }
}
