package io.mirach.server.admin.http;

import io.javalin.http.Context;
import io.mirach.admin.Routes;
import io.mirach.model.ClusterImage;
import io.mirach.model.Volume;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The part of a list that a request asks for by {@code limit} and {@code after}. A cursor is a
 * place in the list's order, so it stays good when its element is deleted.
 */
public final class Paging {
    static final String HEADER = "Link";
    private static final int MAX_LIMIT = 10_000;

    /** A place in a list: by name, and among those of one name by number. */
    public record Cursor(String name, long number) implements Comparable<Cursor> {
        private static final Pattern TEXT = Pattern.compile("(?s)(.*):(\\d{1,18})");

        public static Cursor of(Volume volume) {
            return new Cursor(volume.name(), volume.id().value());
        }

        /** A name alone is the place behind all of that name. */
        static Cursor parse(String text) {
            Matcher parts = TEXT.matcher(text);
            return parts.matches()
                    ? new Cursor(parts.group(1), Long.parseLong(parts.group(2)))
                    : new Cursor(text, Long.MAX_VALUE);
        }

        @Override
        public int compareTo(Cursor other) {
            return name.equals(other.name)
                    ? Long.compare(number, other.number)
                    : name.compareTo(other.name);
        }
    }

    private final Context request;
    private final Optional<Long> limit;
    private final Cursor after;

    public Paging(Context request) {
        this.request = request;
        this.limit = Query.of(request).number(Parameter.LIMIT);
        this.after =
                Query.of(request)
                        .text(Parameter.AFTER)
                        .filter(text -> !text.isEmpty())
                        .map(Cursor::parse)
                        .orElse(new Cursor("", -1));
        if (limit.filter(most -> most < 1 || most > MAX_LIMIT).isPresent()) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT, "limit: a number from 1 to " + MAX_LIMIT);
        }
    }

    /** The page of a list that is in the order of its unique names. */
    public static <T> List<T> byName(Context request, List<T> all, Function<T, String> name) {
        return new Paging(request)
                .of(all.stream(), each -> new Cursor(name.apply(each), 0))
                .toList();
    }

    /** The volumes by name, without those that lie before the page. */
    public Stream<Volume> volumes(ClusterImage image) {
        return image.volumes().byNameFrom(after.name());
    }

    /**
     * The page; if more follows, the answer gets a link to it. Without a limit, nothing is read
     * yet.
     */
    public <T> Stream<T> of(Stream<T> sorted, Function<T, Cursor> place) {
        Stream<T> rest = sorted.filter(each -> place.apply(each).compareTo(after) > 0);
        if (limit.isEmpty()) {
            return rest;
        }
        int most = limit.get().intValue();
        List<T> page = rest.limit(most + 1L).toList();
        if (page.size() > most) {
            Cursor last = place.apply(page.get(most - 1));
            request.header(
                    HEADER,
                    "<"
                            + Routes.page(
                                    request.path() + Query.of(request).encodedFilters(),
                                    most,
                                    last.name() + ":" + last.number())
                            + ">; rel=\"next\"");
        }
        return page.stream().limit(most);
    }
}
