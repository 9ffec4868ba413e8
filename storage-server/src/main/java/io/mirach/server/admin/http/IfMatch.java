package io.mirach.server.admin.http;

import io.javalin.http.Context;
import io.mirach.admin.SnapshotView;
import io.mirach.admin.VolumeView;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Guards a request against a successor of the same name. The entity tag of a volume or snapshot is
 * its id. Commands name ids, so what was checked is what is changed.
 *
 * @param ids of which one must be meant; empty if any may be
 */
public record IfMatch(Set<Long> ids) {
    public static final String HEADER = "If-Match";
    public static final IfMatch ANY = new IfMatch(Set.of());

    // A shell often eats the quotes.
    private static final Pattern TAG = Pattern.compile("(\"?)(\\d{1,18})\\1");

    public static IfMatch of(Context request) {
        List<String> lines = Collections.list(request.req().getHeaders(HEADER));
        String tags = String.join(",", lines);
        if (lines.isEmpty() || tags.equals("*")) {
            return ANY;
        }
        Set<Long> ids = new HashSet<>();
        for (String text : tags.split(",", -1)) {
            Matcher tag = TAG.matcher(text.strip());
            if (!tag.matches()) {
                throw new MirachException(
                        ErrorCode.INVALID_ARGUMENT,
                        HEADER + ": '" + text + "' is no id of a volume or snapshot");
            }
            ids.add(Long.valueOf(tag.group(2)));
        }
        return new IfMatch(ids);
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
        if (!ids.isEmpty() && !ids.contains(id)) {
            throw new MirachException(
                            ErrorCode.PRECONDITION_FAILED,
                            what + " has the id " + id + ", which " + HEADER + " does not name")
                    .withRemedy("the one that you mean was deleted or renamed; nothing is changed");
        }
    }
}
