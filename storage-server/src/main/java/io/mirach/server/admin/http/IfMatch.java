package io.mirach.server.admin.http;

import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import io.javalin.http.HttpStatus;
import io.mirach.admin.SnapshotView;
import io.mirach.admin.VolumeView;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Guards a request against a successor of the same name. The entity tag of a volume or snapshot is
 * its id. Commands name ids, so what was checked is what is changed.
 *
 * @param ids of which one must be meant; empty if any may be
 * @param excluded by If-None-Match
 */
public record IfMatch(Set<Long> ids, LongPredicate excluded) {
    public static final String HEADER = "If-Match";
    public static final String NONE_HEADER = "If-None-Match";
    public static final IfMatch ANY = new IfMatch(Set.of(), id -> false);

    // One element of a list of tags. A shell often eats the quotes.
    private static final Pattern TAG =
            Pattern.compile("\\G[\\s,]*+(?:(W/)?\"([^\"]*)\"|(\\d{1,18}))\\s*(?:,[\\s,]*|$)");
    // Stands for a tag that is well-formed and matches nothing.
    private static final long NO_ID = -1;
    private static final Pattern ONE_VOLUME = Pattern.compile("/v1/(volumes|trash)/[^/].*");
    private static final Pattern CREATION =
            Pattern.compile("/v1/volumes/[^/]+/(snapshots|clones|export|hosts)/?");

    public static IfMatch of(Context request) {
        Set<Long> ids =
                header(request, HEADER)
                        .filter(tags -> !tags.equals("*"))
                        .map(tags -> ids(tags, false).orElseThrow(() -> malformed(HEADER, tags)))
                        .orElse(Set.of());
        return exclusion(request)
                .map(
                        tags ->
                                new IfMatch(
                                        ids,
                                        weakly(tags)
                                                .orElseThrow(() -> malformed(NONE_HEADER, tags))))
                .orElseGet(() -> new IfMatch(ids, id -> false));
    }

    /**
     * Javalin answers 304 by itself if {@code getHeader} gives the answer's tag for If-None-Match,
     * even after a change. {@link #header} still sees it.
     */
    static HttpServletRequest hiddenFromRouter(HttpServletRequest request) {
        return new HttpServletRequestWrapper(request) {
            @Override
            public @Nullable String getHeader(String name) {
                return NONE_HEADER.equalsIgnoreCase(name) ? null : super.getHeader(name);
            }
        };
    }

    /** All of its lines as one. */
    static Optional<String> header(Context request, String name) {
        List<String> lines = Collections.list(request.req().getHeaders(name));
        return lines.isEmpty() ? Optional.empty() : Optional.of(String.join(",", lines));
    }

    /** Fails if the path would ignore the request's condition. */
    public static void requireHeeded(Context request) {
        boolean excludes = exclusion(request).isPresent();
        if ((excludes || request.header(HEADER) != null) && !namesVolume(request.path())) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT,
                    (excludes ? NONE_HEADER : HEADER)
                            + " is for paths that name a volume or snapshot");
        }
    }

    /** Whether If-Match is heeded at that path, a request's or a route's. */
    public static boolean namesVolume(String path) {
        return ONE_VOLUME.matcher(path).matches();
    }

    public static boolean heedsNoneMatch(Route route) {
        return route.method().equals(HandlerType.GET)
                ? isTagged(route.output())
                : namesVolume(route.path()) && mayExclude(route.method(), route.path());
    }

    /** Whether {@link #tagOf} finds a tag in such an answer. */
    public static boolean isTagged(Route.Output output) {
        return output instanceof Route.Output.One one
                && (one.type() == VolumeView.class || one.type() == SnapshotView.class);
    }

    private static boolean mayExclude(HandlerType change, String path) {
        return change.equals(HandlerType.DELETE)
                || (namesVolume(path) && !CREATION.matcher(path).matches());
    }

    /**
     * The If-None-Match of a change, unless it holds anyway: what is yet to be created has no tag.
     */
    static Optional<String> exclusion(Context request) {
        boolean heeded =
                !HttpMessages.isRead(request) && mayExclude(request.method(), request.path());
        return header(request, NONE_HEADER).filter(tags -> heeded);
    }

    /** Empty if it is no list of tags. */
    private static Optional<Set<Long>> ids(String tags, boolean weakCounts) {
        Set<Long> ids = new HashSet<>();
        int end = -1;
        for (Matcher tag = TAG.matcher(tags); tag.find(); end = tag.end()) {
            String text = tag.group(2) == null ? tag.group(3) : tag.group(2);
            boolean counts = (weakCounts || tag.group(1) == null) && text.matches("\\d{1,18}");
            ids.add(counts ? Long.parseLong(text) : NO_ID);
        }
        return end == tags.length() ? Optional.of(ids) : Optional.empty();
    }

    private static Optional<LongPredicate> weakly(String tags) {
        return tags.equals("*")
                ? Optional.of(id -> true)
                : ids(tags, true).map(ids -> ids::contains);
    }

    private static MirachException malformed(String header, String tags) {
        return new MirachException(
                ErrorCode.INVALID_ARGUMENT,
                header + ": '" + tags + "' is no id of a volume or snapshot");
    }

    /** Turns the answer to a read into 304 for {@code If-None-Match: *}, but never for a tag. */
    public static void finishRead(Context request) {
        String tag = request.res().getHeader("ETag");
        if (tag == null || !HttpMessages.isRead(request)) {
            return;
        }
        // A volume keeps its tag when it changes, so no cache may go by it.
        request.header("Cache-Control", "no-store");
        if (header(request, NONE_HEADER).filter("*"::equals).isPresent()) {
            request.status(HttpStatus.NOT_MODIFIED);
        }
    }

    /** The entity tag of an answer, if it has one. */
    static Optional<String> tagOf(Object view) {
        if (view instanceof VolumeView volume) {
            return Optional.of("\"" + volume.id() + "\"");
        }
        return view instanceof SnapshotView snapshot
                ? Optional.of("\"" + snapshot.id() + "\"")
                : Optional.empty();
    }

    /** Fails with PRECONDITION_FAILED unless the id is meant. */
    public void require(String what, long id) {
        if (excluded.test(id)) {
            throw new MirachException(
                    ErrorCode.PRECONDITION_FAILED,
                    what + " has the id " + id + ", which " + NONE_HEADER + " excludes");
        }
        if (!ids.isEmpty() && !ids.contains(id)) {
            throw new MirachException(
                            ErrorCode.PRECONDITION_FAILED,
                            what + " has the id " + id + ", which " + HEADER + " does not name")
                    .withRemedy("the one that you mean was deleted or renamed; nothing is changed");
        }
    }
}
