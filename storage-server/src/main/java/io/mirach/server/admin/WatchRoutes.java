package io.mirach.server.admin;

import io.javalin.http.Context;
import io.mirach.admin.Routes;
import io.mirach.admin.watch.FoundEvents;
import io.mirach.admin.watch.FoundRecords;
import io.mirach.admin.watch.FoundVolumes;
import io.mirach.admin.watch.HistoryView;
import io.mirach.admin.watch.OverviewView;
import io.mirach.admin.watch.TopologyView;
import io.mirach.admin.watch.TreeView;
import io.mirach.admin.watch.VolumeHealthView;
import io.mirach.load.ExplanationView;
import io.mirach.model.trust.Permission;
import io.mirach.server.admin.http.Parameter;
import io.mirach.server.admin.http.Query;
import io.mirach.server.admin.volume.NamedVolume;
import io.mirach.server.admin.watch.AuditQuery;
import io.mirach.server.admin.watch.EventQuery;
import io.mirach.server.admin.watch.VolumeQuery;

/** The admin API's routes that stay cheap in a large cluster, for the console and other pollers. */
final class WatchRoutes {
    private WatchRoutes() {}

    static void add(ApiRoutes routes) {
        cluster(routes);
        volume(routes);
        searches(routes);
    }

    private static void cluster(ApiRoutes routes) {
        routes.get(Routes.OVERVIEW, Permission.SEE_VOLUMES)
                .named("getOverview", "Show health, space and running repairs")
                .details("A tenant learns only whether its own volumes are well.")
                .answers(OverviewView.class, (admin, request) -> admin.watchAdmin().overview());
        routes.get(Routes.TOPOLOGY, Permission.OBSERVE)
                .named("getTopology", "Show nodes and disks with their leaders and load")
                .answers(TopologyView.class, (admin, request) -> admin.watchAdmin().topology());
        routes.get(Routes.HISTORY, Permission.SEE_VOLUMES)
                .named("getHistory", "Show the load of the last hour")
                .details("A tenant gets the sum of its volumes, and the highest of their p99.")
                .takes(Parameter.SINCE)
                .answers(
                        HistoryView.class,
                        (admin, request) -> admin.watchAdmin().history(sinceMs(request)));
    }

    private static void volume(ApiRoutes routes) {
        routes.get(Routes.VOLUME_HISTORY, Permission.SEE_VOLUMES)
                .named("getVolumeHistory", "Show a volume's load of the last hour")
                .takes(Parameter.SINCE)
                .answers(
                        HistoryView.class,
                        (admin, request) ->
                                admin.watchAdmin()
                                        .history(NamedVolume.of(request), sinceMs(request)));
        routes.get(Routes.VOLUME_HEALTH, Permission.SEE_VOLUMES)
                .named("getVolumeHealth", "Show whether a volume is well")
                .answers(
                        VolumeHealthView.class,
                        (admin, request) -> admin.watchAdmin().healthOf(NamedVolume.of(request)));
        routes.get(Routes.VOLUME_TREE, Permission.SEE_VOLUMES)
                .named("getVolumeTree", "Show a volume's snapshots and clones with their space")
                .answers(
                        TreeView.class,
                        (admin, request) -> admin.watchAdmin().tree(NamedVolume.of(request)));
        routes.get(Routes.VOLUME_EXPLAIN, Permission.SEE_VOLUMES)
                .named("explainVolume", "Show where the time of a volume's requests goes")
                .details(
                        "Only its slow requests include gateway and network. A tenant gets no names of nodes.")
                .answers(
                        ExplanationView.class,
                        (admin, request) -> admin.watchAdmin().explain(NamedVolume.of(request)));
    }

    private static void searches(ApiRoutes routes) {
        routes.get(Routes.SEARCH_VOLUMES, Permission.SEE_VOLUMES)
                .named("searchVolumes", "Search, filter and sort volumes")
                .details("The words are looked for in name, project and tags.")
                .takes(Parameter.Q, Parameter.PROJECT, Parameter.TAG, Parameter.HEALTH)
                .takes(Parameter.SORT, Parameter.REVERSE, Parameter.SKIP, Parameter.COUNT)
                .answers(
                        FoundVolumes.class,
                        (admin, request) ->
                                admin.watchAdmin().search(new VolumeQuery(Query.of(request))));
        routes.get(Routes.EVENTS, Permission.OBSERVE)
                .named("searchEvents", "Search the history of health, nodes, disks and repairs")
                .details("The newest event comes first.")
                .takes(Parameter.Q, Parameter.KIND, Parameter.SEVERITY)
                .takes(Parameter.SINCE, Parameter.UNTIL, Parameter.BEFORE, Parameter.COUNT)
                .answers(
                        FoundEvents.class,
                        (admin, request) ->
                                admin.watchAdmin().events(EventQuery.of(Query.of(request))));
        routes.get(Routes.SEARCH_AUDIT, Permission.SEE_AUDIT)
                .named("searchAudit", "Search the audit log, the newest event first")
                .takes(Parameter.Q, Parameter.ACTOR, Parameter.PROJECT, Parameter.REFUSED)
                .takes(Parameter.SINCE, Parameter.BEFORE, Parameter.COUNT)
                .answers(
                        FoundRecords.class,
                        (admin, request) ->
                                new AuditQuery(Query.of(request)).in(admin.auditAdmin().records()));
    }

    private static long sinceMs(Context request) {
        return Query.of(request).filledNumber(Parameter.SINCE).orElse(0L);
    }
}
