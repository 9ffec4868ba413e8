package io.mirach.server.admin;

import static io.mirach.server.admin.http.HttpMessages.answer;
import static io.mirach.server.admin.http.HttpMessages.body;

import io.javalin.Javalin;
import io.javalin.config.JavalinConfig;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import io.javalin.http.HttpResponseException;
import io.mirach.admin.ClusterView;
import io.mirach.admin.ErrorView;
import io.mirach.admin.InitRequest;
import io.mirach.admin.NodeInitRequest;
import io.mirach.admin.Routes;
import io.mirach.client.transport.NodeAddress;
import io.mirach.metrics.Metrics;
import io.mirach.model.trust.Permission;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.WebPageGuard;
import io.mirach.server.admin.http.ApiCallers;
import io.mirach.server.admin.http.ApiConnectors;
import io.mirach.server.admin.http.LeaderForwarding;
import io.mirach.server.telemetry.NodeMetrics;
import io.mirach.tls.Authenticator;
import java.io.IOException;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the admin API over HTTP. Answers what only this node can, and passes the rest on to the
 * meta leader unless this node leads. Requests may block their thread, for as long as a leader that
 * hangs has them wait: so there are threads left for health and metrics, whatever the others do.
 */
public final class AdminServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AdminServer.class);

    private static final int MAX_THREADS = 160;
    // Of these; the others are there for what never waits.
    private static final int MAX_WAITING = 128;
    private static final Set<String> NEVER_WAIT =
            Set.of(ApiCallers.HEALTH, "/metrics", Routes.NODE, Routes.CLUSTER);
    private static final String COUNTED = "mirach.counted";
    private static final int MIN_THREADS = 2;
    private static final int IDLE_MS = 30_000;
    private static final int MAX_REQUEST_BYTES = 1 << 20;

    /** A node's place in a cluster, once it has one. */
    public record Membership(ClusterAdmin admin, LeaderForwarding forwarding) {}

    /**
     * @param socket of a node that has a state-dir
     */
    public record Listening(
            NodeAddress address, Optional<Path> socket, Authenticator authenticator) {}

    private final NodeControl node;
    private final ClusterFormation formation;
    private final Supplier<Optional<Membership>> membership;
    private final NodeMetrics metrics;
    private final Listening listening;
    private final ApiCallers callers;
    private final WebPageGuard guard;
    private final Semaphore free = new Semaphore(MAX_WAITING);
    private final Javalin javalin;

    private AdminServer(
            Listening listening,
            WebPageGuard guard,
            NodeControl node,
            ClusterFormation formation,
            Supplier<Optional<Membership>> membership,
            NodeMetrics metrics) {
        this.listening = listening;
        this.callers = new ApiCallers(listening.authenticator(), node.view().name());
        this.guard = guard;
        this.node = node;
        this.formation = formation;
        this.membership = membership;
        this.metrics = metrics;
        this.javalin = Javalin.create(this::configure);
    }

    /**
     * Listens; fails with IOException if it cannot.
     *
     * @param membership empty until the node is initialised
     * @param metrics what {@code /metrics} shows
     */
    public static AdminServer start(
            Listening listening,
            NodeControl node,
            ClusterFormation formation,
            Supplier<Optional<Membership>> membership,
            NodeMetrics metrics)
            throws IOException {
        NodeAddress address = listening.address();
        if (listening.socket().isPresent()) {
            // One that a killed process has left. The data dirs are locked, so it is no live one's.
            Files.deleteIfExists(listening.socket().get());
        }
        AdminServer server =
                new AdminServer(listening, guardOf(address), node, formation, membership, metrics);
        try {
            server.javalin.start();
            return server;
        } catch (RuntimeException e) {
            server.close();
            throw new IOException("cannot listen on " + address + ": " + rootMessage(e), e);
        }
    }

    private static WebPageGuard guardOf(NodeAddress address) throws IOException {
        try {
            return new WebPageGuard(address.resolve());
        } catch (UnknownHostException e) {
            throw new IOException("cannot listen on " + address + ": " + e.getMessage(), e);
        }
    }

    private static String rootMessage(Throwable failure) {
        Throwable root = failure;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        return root.getMessage();
    }

    private void configure(JavalinConfig config) {
        config.startup.showJavalinBanner = false;
        config.startup.showOldJavalinVersionWarning = false;
        config.http.maxRequestSize = MAX_REQUEST_BYTES;
        config.http.prefer405over404 = true;
        QueuedThreadPool threads = new QueuedThreadPool(MAX_THREADS, MIN_THREADS, IDLE_MS);
        threads.setName("mirach-http");
        threads.setDaemon(true);
        config.jetty.threadPool = threads;
        config.jetty.addConnector(
                (server, http) ->
                        ApiConnectors.port(
                                server, http, listening.address(), listening.authenticator()));
        listening
                .socket()
                .ifPresent(
                        file ->
                                config.jetty.addConnector(
                                        (server, http) ->
                                                ApiConnectors.socket(server, http, file)));
        config.routes.before(this::refuseWebPages);
        config.routes.before(callers::identify);
        config.routes.before(this::admit);
        config.routes.after(this::leave);
        routes(config);
        errors(config);
    }

    private void refuseWebPages(Context request) {
        Optional<MirachException> refusal =
                guard.refusal(
                        request.req().getMethod(),
                        name -> Optional.ofNullable(request.header(name)));
        if (refusal.isPresent()) {
            throw refusal.get();
        }
    }

    private void admit(Context request) {
        if (NEVER_WAIT.contains(request.path())) {
            return;
        }
        if (!free.tryAcquire()) {
            throw new MirachException(
                            ErrorCode.BACK_PRESSURED,
                            MAX_WAITING + " requests are under way at this node already")
                    .withRemedy("repeat the command; see 'mirach status' for what they wait for");
        }
        request.attribute(COUNTED, true);
    }

    /** Also after a request that failed, and one that was not admitted. */
    private void leave(Context request) {
        if (request.attribute(COUNTED) != null) {
            request.attribute(COUNTED, null);
            free.release();
        }
    }

    private void routes(JavalinConfig config) {
        ApiRoutes routes = new ApiRoutes(config, node, membership, callers);
        routes.here(
                HandlerType.GET,
                ApiCallers.HEALTH,
                Permission.PUBLIC,
                request -> request.result("ok\n"));
        routes.here(
                HandlerType.GET,
                "/metrics",
                Permission.OBSERVE,
                request -> {
                    Metrics.Page page = metrics.page(request.header("Accept"));
                    request.contentType(page.contentType()).result(page.text());
                });
        routes.here(
                HandlerType.GET,
                Routes.NODE,
                Permission.OBSERVE,
                request -> answer(request, node.view()));
        routes.here(
                HandlerType.POST,
                Routes.NODE_INIT,
                Permission.REPLICATE,
                request -> answer(request, node.initialise(body(request, NodeInitRequest.class))));
        routes.here(
                HandlerType.POST,
                Routes.CLUSTER_INIT,
                Permission.ADMINISTER,
                request -> answer(request, formation.form(body(request, InitRequest.class))));
        routes.here(
                HandlerType.GET,
                Routes.CLUSTER,
                Permission.LOCATE,
                request -> answer(request, cluster()));
        ClusterRoutes.add(routes);
        VolumeRoutes.add(routes);
        SnapshotRoutes.add(routes);
        AccessRoutes.add(routes, formation, callers);
    }

    private ClusterView cluster() {
        return membership
                .get()
                .map(member -> member.admin().cluster())
                .orElseGet(
                        () ->
                                new ClusterView(
                                        Optional.empty(),
                                        false,
                                        Optional.empty(),
                                        0,
                                        List.of(),
                                        List.of()));
    }

    private void errors(JavalinConfig config) {
        config.routes.exception(
                HttpResponseException.class,
                (e, request) -> {
                    ApiCallers.skipBody(request);
                    request.status(e.getStatus());
                    answer(
                            request,
                            new ErrorView(
                                    ErrorCode.INVALID_ARGUMENT.name(),
                                    request.method() + " " + request.path() + ": " + e.getMessage(),
                                    "see the routes in the documentation of the admin API"));
                });
        config.routes.exception(
                Exception.class,
                (e, request) -> {
                    ApiCallers.skipBody(request);
                    MirachException failure;
                    if (e instanceof MirachException known) {
                        failure = known;
                    } else if (e instanceof InterruptedException) {
                        failure =
                                new MirachException(
                                        ErrorCode.SHUTTING_DOWN, "this node is stopping");
                    } else {
                        LOG.error("{} {} failed", request.method(), request.path(), e);
                        failure =
                                new MirachException(
                                        ErrorCode.INTERNAL, "internal error; see this node's log");
                    }
                    if (failure.code() == ErrorCode.UNAUTHENTICATED) {
                        request.header("WWW-Authenticate", "Bearer").header("Connection", "close");
                    }
                    request.status(ErrorView.httpStatusOf(failure.code()));
                    answer(request, ErrorView.of(failure));
                });
    }

    @Override
    public void close() {
        javalin.stop();
    }
}
