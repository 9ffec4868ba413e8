package io.mirach.server.admin;

import io.mirach.admin.pool.CreatePoolRequest;
import io.mirach.admin.pool.LevellingRequest;
import io.mirach.admin.pool.LevellingView;
import io.mirach.admin.pool.PoolClient;
import io.mirach.admin.pool.PoolSettings;
import io.mirach.admin.pool.PoolView;
import io.mirach.model.trust.Permission;
import io.mirach.server.admin.http.Paging;

/** The admin API's routes about pools and levelling. */
final class PoolRoutes {
    private PoolRoutes() {}

    static void add(ApiRoutes routes) {
        routes.get(PoolClient.POOLS, Permission.SEE_VOLUMES)
                .named("listPools", "List the pools")
                .paged()
                .lists(
                        PoolView.class,
                        (admin, request) ->
                                Paging.byName(request, admin.poolAdmin().all(), PoolView::name));
        routes.post(PoolClient.POOLS, Permission.ADMINISTER)
                .named("createPool", "Create a pool")
                .body(CreatePoolRequest.class)
                .answers(PoolView.class, (admin, request, body) -> admin.poolAdmin().create(body));
        routes.get(PoolClient.POOL, Permission.SEE_VOLUMES)
                .named("getPool", "Show a pool")
                .answers(
                        PoolView.class,
                        (admin, request) -> admin.poolAdmin().one(request.pathParam("name")));
        routes.post(PoolClient.POOL, Permission.ADMINISTER)
                .named("setPool", "Change a pool")
                .body(PoolSettings.class)
                .answers(
                        PoolView.class,
                        (admin, request, body) ->
                                admin.poolAdmin().set(request.pathParam("name"), body));
        routes.delete(PoolClient.POOL, Permission.ADMINISTER)
                .named("removePool", "Remove an empty pool")
                .details("Its placement groups follow within minutes.")
                .does((admin, request) -> admin.poolAdmin().remove(request.pathParam("name")));
        routes.get(PoolClient.LEVELLING, Permission.OBSERVE)
                .named("getLevelling", "Show the moves that level the disks")
                .answers(LevellingView.class, (admin, request) -> admin.poolAdmin().levelling());
        routes.post(PoolClient.LEVELLING, Permission.MAINTAIN)
                .named("setLevelling", "Pause or resume rebalancing")
                .body(LevellingRequest.class)
                .answers(
                        LevellingView.class,
                        (admin, request, body) -> admin.poolAdmin().setLevelling(body));
    }
}
