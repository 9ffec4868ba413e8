package io.mirach.server.admin;

import io.mirach.admin.alert.AddAlertRequest;
import io.mirach.admin.alert.AlertCalls;
import io.mirach.admin.alert.AlertTargetView;
import io.mirach.model.trust.Permission;
import io.mirach.server.admin.http.Paging;
import org.jspecify.annotations.NullMarked;

/** The admin API's routes about alert targets. */
@NullMarked
final class AlertRoutes {
    private AlertRoutes() {}

    static void add(ApiRoutes routes) {
        routes.get(AlertCalls.TARGETS, Permission.OBSERVE)
                .named("listAlertTargets", "List the alert targets")
                .paged()
                .lists(
                        AlertTargetView.class,
                        (admin, request) ->
                                Paging.byName(
                                        request, admin.alertAdmin().all(), AlertTargetView::name));
        routes.post(AlertCalls.TARGETS, Permission.ADMINISTER)
                .named("addAlertTarget", "Send alerts by mail or to a webhook")
                .details("It sends no test, and may be repeated.")
                .body(AddAlertRequest.class)
                .answers(
                        AlertTargetView.class,
                        (admin, request, body) -> admin.alertAdmin().add(body));
        routes.post(AlertCalls.TEST, Permission.ADMINISTER)
                .named("testAlertTarget", "Have each member of the metadata group send a test")
                .details("The answer's `tests` say who has succeeded.")
                .answers(
                        AlertTargetView.class,
                        (admin, request) -> admin.alertAdmin().test(request.pathParam("name")));
        routes.delete(AlertCalls.TARGET, Permission.ADMINISTER)
                .named("removeAlertTarget", "Remove an alert target")
                .does((admin, request) -> admin.alertAdmin().remove(request.pathParam("name")));
    }
}
