package io.mirach.server.admin.http;

import io.javalin.http.ContentTooLargeResponse;
import io.javalin.http.Context;
import io.mirach.admin.Routes;
import io.mirach.model.trust.Role;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Shares;
import io.mirach.protocol.scheduler.Scheduler;
import jakarta.servlet.Filter;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.eclipse.jetty.ee10.servlet.ServletContextRequest;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.util.BufferUtil;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One request, from its headers to the last byte of its answer: what it holds of the {@link
 * Places}, and how it waits. Confined to the request's thread.
 */
public final class Exchange {
    private static final Logger LOG = LoggerFactory.getLogger(Exchange.class);
    private static final ThreadLocal<Exchange> CURRENT = new ThreadLocal<>();
    private static final Set<String> OWN_ANSWERS = Set.of("/metrics", Routes.NODE, Routes.CLUSTER);
    private static final int MAX_BODY_BYTES = 1 << 20;
    private static final int MAX_SKIPPED_BYTES = 64 << 10;
    // The first piece of a body comes with the place.
    private static final int PIECE_BYTES = 16 << 10;
    private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    // Some callers, such as netcat, close their half of the connection and still read.
    private static final long HALF_CLOSED_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Places places;
    private final ServletRequest request;
    private final HttpServletResponse response;
    private final long begunNanos = Scheduler.nanoTime();
    private final List<Shares.Held> memory = new ArrayList<>();
    private Shares.Party party = Shares.Party.at("");
    private Optional<Shares.Held> place = Optional.empty();
    private Optional<byte[]> body = Optional.empty();
    private Optional<Route> route = Optional.empty();
    private boolean mayMove;
    private boolean endsWithCaller;

    private Exchange(Places places, ServletRequest request, HttpServletResponse response) {
        this.places = places;
        this.request = request;
        this.response = response;
    }

    /** Gives each request its exchange. The router's own hooks end before the answer is sent. */
    public static Filter filter(Places places) {
        return (request, response, router) -> {
            Exchange exchange = new Exchange(places, request, (HttpServletResponse) response);
            CURRENT.set(exchange);
            try {
                router.doFilter(IfMatch.hiddenFromRouter((HttpServletRequest) request), response);
            } finally {
                CURRENT.remove();
                exchange.place.ifPresent(Shares.Held::close);
                exchange.memory.forEach(Shares.Held::close);
            }
        };
    }

    /** Of the request that this thread answers. */
    public static Exchange current() {
        return Objects.requireNonNull(CURRENT.get());
    }

    /** Takes a place before anything is changed, or fails with BACK_PRESSURED. */
    public void admit(Context routed, Route route) {
        this.route = Optional.of(route);
        if (route.path().equals(ApiCallers.HEALTH)) {
            return;
        }
        party = ApiCallers.partyOf(routed);
        Shares kind = kindOf(routed, route);
        place = Optional.of(kind.take(party, 1));
        mayMove = kind == places.reads || kind == places.changes;
        endsWithCaller = kind == places.reads || kind == places.waits;
    }

    /** After {@link #admit}. */
    public Route route() {
        return route.orElseThrow();
    }

    /** Until the result is run, handlers get the route and body of a call in a dry run. */
    Runnable substitute(Route inner, byte[] innerBody) {
        Optional<Route> ownRoute = route;
        Optional<byte[]> ownBody = body;
        route = Optional.of(inner);
        body = Optional.of(innerBody);
        return () -> {
            route = ownRoute;
            body = ownBody;
        };
    }

    private Shares kindOf(Context routed, Route route) {
        if (ApiCallers.of(routed).role() == Role.STRANGER) {
            return places.strangers;
        }
        if (route.parameters().contains(Parameter.WAIT) && !Query.of(routed).patience().isZero()) {
            return places.waits;
        }
        if (!HttpMessages.isRead(routed)) {
            return places.changes;
        }
        return OWN_ANSWERS.contains(route.path()) ? places.ownAnswers : places.reads;
    }

    /**
     * Says that no step is left undone if the request ends while it waits. That goes without saying
     * for reads and with {@code ?wait}. Any thread.
     */
    public static void endWithCaller() {
        Optional.ofNullable(CURRENT.get()).ifPresent(exchange -> exchange.endsWithCaller = true);
    }

    /** Fails if it is too long, or beyond the caller's share of memory. */
    byte[] body() {
        if (body.isEmpty()) {
            try {
                body = Optional.of(readBody());
            } catch (IOException e) {
                throw new MirachException(
                        ErrorCode.INVALID_ARGUMENT, "the request's body broke off", e);
            }
        }
        return body.orElseThrow();
    }

    private byte[] readBody() throws IOException {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        while (Math.max(all.size(), request.getContentLengthLong()) <= MAX_BODY_BYTES) {
            byte[] piece = request.getInputStream().readNBytes(PIECE_BYTES);
            if (piece.length == 0) {
                return all.toByteArray();
            }
            if (all.size() > 0) {
                memory.add(places.bodyBytes.take(party, piece.length));
            }
            all.writeBytes(piece);
        }
        throw new ContentTooLargeResponse("a body has at most " + MAX_BODY_BYTES + " bytes");
    }

    /**
     * Before a refusal. A caller who is still sending would else find the connection closed, and
     * not learn why. Nobody waits for a stranger.
     */
    void skipBody(Context refused) {
        if (!ApiCallers.isKnown(refused)) {
            return;
        }
        place = place.or(() -> places.refusals.tryTake(ApiCallers.partyOf(refused), 1));
        if (place.isEmpty()) {
            response.setHeader("Connection", "close");
            return;
        }
        try {
            request.getInputStream().readNBytes(MAX_SKIPPED_BYTES);
        } catch (IOException gone) {
            LOG.debug("the caller of {} has gone", refused.path(), gone);
        }
    }

    /**
     * As {@link Future#get(long, TimeUnit)}, on any thread. A request that has to wait gives up its
     * place for one among the waiting. It fails with UNKNOWN_OUTCOME if it {@link #endWithCaller
     * ends with its caller}, who has hung up.
     */
    public static <T> T await(CompletableFuture<T> future, long timeoutMs)
            throws InterruptedException, ExecutionException, TimeoutException {
        long endNanos = Scheduler.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
        Exchange exchange = CURRENT.get();
        while (exchange != null && endNanos - Scheduler.nanoTime() > LOOK_NANOS) {
            try {
                return Scheduler.get(future, LOOK_NANOS, TimeUnit.NANOSECONDS);
            } catch (TimeoutException notYet) {
                exchange.goesOnWaiting();
            }
        }
        return Scheduler.get(future, endNanos - Scheduler.nanoTime(), TimeUnit.NANOSECONDS);
    }

    private void goesOnWaiting() {
        // If none is free it keeps its place: it may have changed something, and cannot be refused.
        Optional<Shares.Held> waiting = mayMove ? places.waits.tryTake(party, 1) : Optional.empty();
        if (waiting.isPresent()) {
            place.ifPresent(Shares.Held::close);
            place = waiting;
            mayMove = false;
        }
        if (endsWithCaller
                && Scheduler.nanoTime() - begunNanos > HALF_CLOSED_NANOS
                && hasHungUp()) {
            throw new MirachException(
                    ErrorCode.UNKNOWN_OUTCOME,
                    "the caller has closed its connection; the request may yet take effect");
        }
    }

    /** Jetty does not read while a request is answered, so it would not notice. */
    private boolean hasHungUp() {
        try {
            int read = connection().getEndPoint().fill(BufferUtil.allocate(1024));
            if (read > 0) {
                // That began a pipelined request, which its sender now repeats (RFC 9112, 9.3.2).
                response.setHeader("Connection", "close");
            }
            return read < 0;
        } catch (IOException reset) {
            return true;
        }
    }

    /** Closes the connection in the middle of an answer. */
    void breakOff() {
        connection().getEndPoint().close();
    }

    Connection connection() {
        return ServletContextRequest.getServletContextRequest(request)
                .getConnectionMetaData()
                .getConnection();
    }
}
