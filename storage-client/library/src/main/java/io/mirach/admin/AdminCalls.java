package io.mirach.admin;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JavaType;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import io.mirach.tls.Credentials;
import java.io.IOException;
import java.net.ConnectException;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpTimeoutException;
import java.nio.channels.UnresolvedAddressException;
import java.time.Duration;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;

/** Makes {@link AdminCall}s, and fails as {@link AdminClient} says. Blocks; thread-safe. */
public final class AdminCalls {
    private static final AdminCall PROBE = AdminCall.get("/healthz");
    private static final Duration PROBE_TIMEOUT = AdminClient.CONNECT_TIMEOUT.plusSeconds(1);
    private static final int PAGE_LIMIT = 1000;
    private static final Pattern NEXT = Pattern.compile("<(/v1/[^>]*)>; rel=\"next\"");

    private final Doors doors;
    private final Duration readTimeout;
    private final Duration changeTimeout;
    private final Optional<KnownIds> task;

    AdminCalls(Doors doors, Duration readTimeout, Duration changeTimeout) {
        this(doors, readTimeout, changeTimeout, Optional.empty());
    }

    private AdminCalls(
            Doors doors, Duration readTimeout, Duration changeTimeout, Optional<KnownIds> task) {
        this.task = task;
        this.doors = doors;
        this.readTimeout = readTimeout;
        this.changeTimeout = changeTimeout;
    }

    AdminCalls forOneTask() {
        return new AdminCalls(doors, readTimeout, changeTimeout, Optional.of(new KnownIds()));
    }

    Doors doors() {
        return doors;
    }

    /** Makes the call and reads its answer as one record. */
    public <T> T one(AdminCall call, Class<T> type) {
        return parse(call, call(call), type.getSimpleName(), Json.mapper().constructType(type));
    }

    /** Makes the call and reads its answer as an array of records. */
    <T> List<T> list(AdminCall call, Class<T> element) {
        return list(call, call(call), element);
    }

    /** A list, page by page. Each page but the first is fetched when the stream comes to it. */
    public <T> Stream<List<T>> pages(String path, Class<T> element) {
        return bodies(path, "").map(body -> list(AdminCall.get(path), body, element));
    }

    /** The same for pages that are records, from a cursor on. */
    <T> Stream<T> pages(String path, String after, Class<T> type) {
        return bodies(path, after)
                .map(
                        body ->
                                this.<T>parse(
                                        AdminCall.get(path),
                                        body,
                                        type.getSimpleName(),
                                        Json.mapper().constructType(type)));
    }

    public <T> List<T> all(String path, Class<T> element) {
        return pages(path, element).flatMap(List::stream).toList();
    }

    private Stream<String> bodies(String path, String after) {
        return Stream.iterate(
                        Optional.of(answer(AdminCall.get(Routes.page(path, PAGE_LIMIT, after)))),
                        Optional::isPresent,
                        page -> nextPage(page.get()))
                .map(page -> page.get().body());
    }

    private Optional<Answer> nextPage(Answer page) {
        return page.link()
                .map(NEXT::matcher)
                .filter(Matcher::find)
                .map(link -> answer(AdminCall.get(link.group(1))));
    }

    private <T> List<T> list(AdminCall call, String body, Class<T> element) {
        JavaType type = Json.mapper().getTypeFactory().constructCollectionType(List.class, element);
        return parse(call, body, "array of " + element.getSimpleName(), type);
    }

    private <T> T parse(AdminCall call, String body, String expected, JavaType type) {
        try {
            T value = Json.mapper().readValue(body, type);
            if (value != null) {
                task.ifPresent(ids -> ids.learn(call, value));
                return value;
            }
        } catch (JsonProcessingException e) {
            throw new MirachException(
                            ErrorCode.MALFORMED,
                            "the answer to "
                                    + call.method()
                                    + " "
                                    + call.path()
                                    + " is no "
                                    + expected
                                    + ": "
                                    + e.getOriginalMessage(),
                            e)
                    .withRemedy("check that the endpoint is a Mirach node of the same version");
        }
        throw new MirachException(
                ErrorCode.MALFORMED, "the answer to " + call.path() + " is null, no " + expected);
    }

    /** Makes the call; returns the body of the answer if it is a success. */
    public String call(AdminCall call) {
        return answer(call).body();
    }

    /**
     * Has the cluster check changes without making them, and fails as the first refused one would.
     */
    public void dryRun(List<AdminCall> changes) {
        for (int from = 0; from < changes.size(); from += DryRunRequest.MAX_CALLS) {
            var some =
                    changes.stream()
                            .skip(from)
                            .limit(DryRunRequest.MAX_CALLS)
                            .map(DryRunRequest.Call::of)
                            .toList();
            call(AdminCall.repeatablePost(Routes.DRY_RUN, new DryRunRequest(some)));
        }
    }

    /** Asks one of the preview routes. */
    public SchedulePreview preview(String path, Object request) {
        return one(AdminCall.repeatablePost(path, request), SchedulePreview.class);
    }

    private Answer answer(AdminCall call) {
        return task.isEmpty()
                ? answer(call, Optional.empty())
                : task.get()
                        .send(
                                call,
                                this::answer,
                                () ->
                                        pages(Routes.VOLUMES, VolumeView.class)
                                                .flatMap(List::stream));
    }

    private Answer answer(AdminCall call, Optional<Long> ifMatch) {

        StringJoiner tried = new StringJoiner("; ");
        Optional<MirachException> refusal = Optional.empty();
        for (Iterator<Doors.Door> left = doors.all().iterator(); left.hasNext(); ) {
            Doors.Door endpoint = left.next();
            boolean sent = false;
            try {
                if (task.isPresent()
                        && left.hasNext()
                        && !(call.isRead() && endpoint.hasAnswered())) {
                    // A proxy or a kernel accepts connections for a node that is away or hangs.
                    endpoint.send(
                            PROBE,
                            Optional.empty(),
                            new byte[0],
                            Collections.min(List.of(PROBE_TIMEOUT, readTimeout)));
                }
                sent = true;
                Answer response = send(endpoint, call, ifMatch);
                if (response.status() / 100 == 2) {
                    return response;
                }
                MirachException e = failure(endpoint, response);
                // The node answered: another one is asked only if that one may know better.
                if (!mayTryElsewhere(e.code())) {
                    throw e;
                }
                refusal = Optional.of(e);
            } catch (IOException e) {
                if (sent && !call.isRepeatable() && !wasNeverSent(e)) {
                    throw unknownOutcome(endpoint, call, e);
                }
                tried.add(
                        endpoint
                                + ": "
                                + (endpoint instanceof AdminSocket ? e.getMessage() : reason(e)));
            }
        }
        throw refusal.orElseGet(() -> unreachable(tried.toString()));
    }

    private Answer send(Doors.Door door, AdminCall call, Optional<Long> ifMatch)
            throws IOException {
        byte[] body =
                call.body().isPresent()
                        ? Json.mapper().writeValueAsBytes(call.body().get())
                        : new byte[0];
        return door.send(call, ifMatch, body, call.isRead() ? readTimeout : changeTimeout);
    }

    private static MirachException failure(Doors.Door endpoint, Answer response) {
        return response.error()
                .map(ErrorView::toException)
                .orElseGet(
                        () ->
                                new MirachException(
                                                ErrorCode.INTERNAL,
                                                endpoint
                                                        + " answered with HTTP status "
                                                        + response.status())
                                        .withRemedy(
                                                "check that the endpoint is a Mirach node's HTTP address"));
    }

    private static boolean mayTryElsewhere(ErrorCode code) {
        return switch (code) {
            // One that has lost its disks belongs to no cluster, and others do.
            case NOT_LEADER, NOT_READY, NOT_INITIALISED, SHUTTING_DOWN -> true;
            default -> false;
        };
    }

    private static boolean wasNeverSent(IOException e) {
        return e instanceof ConnectException
                || (e instanceof ProxyFailure proxy && proxy.wasNeverSent())
                || e instanceof HttpConnectTimeoutException
                || e instanceof SSLHandshakeException;
    }

    private static String reason(IOException e) {
        if (e instanceof HttpConnectTimeoutException) {
            return "no connection within " + AdminClient.CONNECT_TIMEOUT.toSeconds() + " s";
        }
        if (e instanceof HttpTimeoutException) {
            return "no answer in time";
        }
        for (Throwable cause = e; cause != null; cause = cause.getCause()) {
            if (cause instanceof UnresolvedAddressException) {
                return "unknown host";
            }
        }
        if (e instanceof SSLException failure) {
            return Credentials.reason(failure);
        }
        if (e instanceof ConnectException) {
            return "connection refused";
        }
        return e.getMessage() == null ? "the connection broke" : e.getMessage();
    }

    private static MirachException unknownOutcome(
            Doors.Door endpoint, AdminCall call, IOException e) {
        return new MirachException(
                        ErrorCode.UNKNOWN_OUTCOME,
                        call.method()
                                + " "
                                + call.path()
                                + " was sent to "
                                + endpoint
                                + " and not answered ("
                                + reason(e)
                                + "); it may have taken effect",
                        e)
                .withRemedy("look with 'mirach status' and 'mirach volume ls' before repeating it");
    }

    private MirachException unreachable(String tried) {
        return new MirachException(ErrorCode.UNREACHABLE, "no node answered: " + tried)
                .withRemedy(doors.remedy());
    }
}
