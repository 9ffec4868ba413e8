package io.mirach.server.admin;

import io.javalin.Javalin;
import io.javalin.config.JavalinConfig;
import io.javalin.http.Context;
import io.mirach.admin.ClusterView;
import io.mirach.client.transport.NodeAddress;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.WebPageGuard;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.admin.console.ConsoleFiles;
import io.mirach.server.admin.console.LoginLinks;
import io.mirach.server.admin.health.RollCall;
import io.mirach.server.admin.http.ApiCallers;
import io.mirach.server.admin.http.ApiConnectors;
import io.mirach.server.admin.http.ErrorAnswers;
import io.mirach.server.admin.http.Exchange;
import io.mirach.server.admin.http.LeaderForwarding;
import io.mirach.server.admin.http.Places;
import io.mirach.server.security.Logouts;
import io.mirach.server.telemetry.NodeMetrics;
import io.mirach.tls.Authenticator;
import jakarta.servlet.DispatcherType;
import java.io.IOException;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.Optional;
import java.util.function.Supplier;
import org.eclipse.jetty.util.thread.QueuedThreadPool;

/**
 * Serves the admin API over HTTP. Answers what only this node can, and passes the rest on to the
 * meta leader unless this node leads. Requests may block their thread; {@link Places} keeps threads
 * for other callers.
 */
public final class AdminServer implements AutoCloseable {
    private static final int MIN_THREADS = 2;
    private static final int IDLE_MS = 30_000;

    /** A node's place in a cluster, once it has one. */
    public record Membership(
            ClusterAdmin admin,
            LeaderForwarding forwarding,
            ClusterRecovery recovery,
            RollCall rollCall) {
        /** The cluster as this node sees it now. */
        ClusterView clusterFor(Context request) {
            return rollCall.correct(admin.cluster(), ApiCallers.of(request));
        }
    }

    /**
     * @param socket of a node that has a state-dir
     */
    public record Listening(
            NodeAddress address,
            Optional<Path> socket,
            Authenticator authenticator,
            Logouts logouts) {}

    private final ThisNode node;
    private final Listening listening;
    private final ApiCallers callers;
    private final WebPageGuard guard;
    private final Places places = new Places();
    private final Javalin javalin;

    private AdminServer(
            Listening listening,
            WebPageGuard guard,
            NodeControl node,
            ClusterFormation formation,
            Supplier<Optional<Membership>> membership,
            NodeMetrics metrics) {
        this.listening = listening;
        this.callers =
                new ApiCallers(
                        listening.authenticator(), listening.logouts(), node.view().name(), places);
        this.guard = guard;
        this.node =
                new ThisNode(
                        node,
                        formation,
                        membership,
                        metrics,
                        callers,
                        new LoginLinks(node.view().name(), Scheduler::nanoTime));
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
        config.http.prefer405over404 = true;
        QueuedThreadPool threads = new QueuedThreadPool(places.threads(), MIN_THREADS, IDLE_MS);
        threads.setName("mirach-http");
        threads.setDaemon(true);
        threads.setMaxEvictCount(places.threads());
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
        config.jetty.modifyServer(server -> server.setHandler(consoleFiles()));
        config.routes.before(this::refuseWebPages);
        config.routes.before(callers::identify);
        config.jetty.modifyServletContextHandler(
                servlets ->
                        servlets.addFilter(
                                Exchange.filter(places), "/*", EnumSet.of(DispatcherType.REQUEST)));
        ApiRoutes routes = ApiRoutes.all();
        routes.install(config, node);
        ErrorAnswers.install(config, routes.table(), callers);
    }

    private ConsoleFiles consoleFiles() {
        Authenticator authenticator = listening.authenticator();
        return new ConsoleFiles(
                guard,
                authenticator::isClosed,
                request -> authenticator.strangers().busy(ApiConnectors.transportOf(request)));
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

    @Override
    public void close() {
        javalin.stop();
    }
}
