package io.mirach.server.admin.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import io.javalin.http.Context;
import io.mirach.config.WrittenTime;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The query of a request, read by what its route declares. The router's own parser drops what it
 * cannot decode, which would widen a deletion. Immutable.
 */
public final class Query {
    private static final String ATTRIBUTE = "mirach.query";
    // Below what a node waits for the leader that it passed a request on to.
    private static final Duration MAX_WAIT = Duration.ofSeconds(60);

    private static final long DEFAULT_COUNT = 50;
    private static final long MAX_COUNT = 1_000;

    private record Pair(String name, String value) {}

    private final List<Parameter> declared;
    private final List<Pair> pairs = new ArrayList<>();

    Query(String raw, List<Parameter> declared) {
        this.declared = declared;
        for (String part : raw.split("&", -1)) {
            if (!part.isEmpty()) {
                String[] halves = part.split("=", 2);
                String name = decoded(halves[0]);
                String value = halves.length == 1 ? "" : decoded(halves[1]);
                pairs.add(
                        new Pair(name, known(name).map(as -> canonical(as, value)).orElse(value)));
            }
        }
    }

    /** Once the request's route is found. */
    public static Query read(Context request, Route route) {
        Query query =
                new Query(
                        Objects.requireNonNullElse(request.queryString(), ""), route.parameters());
        request.attribute(ATTRIBUTE, query);
        return query;
    }

    /** After {@link #read}. */
    public static Query of(Context request) {
        return Objects.requireNonNull(request.attribute(ATTRIBUTE));
    }

    private static String decoded(String text) {
        try {
            return URLDecoder.decode(text, UTF_8);
        } catch (IllegalArgumentException noEscape) {
            return text;
        }
    }

    /** Drivers add {@code wait} to every call, and it never changes what is done. */
    private Optional<Parameter> known(String name) {
        return Stream.concat(declared.stream(), Stream.of(Parameter.WAIT))
                .filter(parameter -> parameter.word().equals(name))
                .findFirst();
    }

    private static String canonical(Parameter parameter, String value) {
        // As a time, 1 is a second.
        if (parameter.type() != Parameter.Type.BOOLEAN
                && (parameter.type() != Parameter.Type.TIME || value.equals("1"))) {
            return value;
        }
        return switch (value.toLowerCase(Locale.ROOT)) {
            case "true", "t", "1", "yes", "y", "on" -> "true";
            case "false", "f", "0", "no", "n", "off" -> "false";
            default -> value;
        };
    }

    /** Fails with INVALID_ARGUMENT if a parameter is unknown, ambiguous or not of its type. */
    public void requireUnderstood() {
        for (Pair pair : pairs) {
            Parameter parameter = known(pair.name()).orElseThrow(() -> unknown(pair.name()));
            if (!first(parameter).orElseThrow().equals(pair.value())) {
                throw invalid(pair.name() + ": given twice, with different values");
            }
            switch (parameter.type()) {
                case BOOLEAN -> {
                    if (!List.of("true", "false").contains(pair.value())) {
                        throw invalid(
                                pair.name() + ": neither true nor false: '" + pair.value() + "'");
                    }
                }
                case NUMBER -> HttpMessages.number(pair.name(), pair.value(), Long.MAX_VALUE);
                case TIME -> time(pair.value());
                case TEXT, TEXTS -> {}
            }
        }
    }

    private MirachException unknown(String name) {
        return invalid("unknown parameter '" + name + "'; nothing is changed")
                .withRemedy(
                        declared.isEmpty()
                                ? "this route takes no parameters"
                                : "this route takes: "
                                        + declared.stream()
                                                .map(Parameter::word)
                                                .collect(joining(", ")));
    }

    private static MirachException invalid(String detail) {
        return new MirachException(ErrorCode.INVALID_ARGUMENT, detail);
    }

    /** Whether or not the route takes it. */
    Optional<String> first(Parameter parameter) {
        String word = parameter.word();
        return pairs.stream().filter(pair -> pair.name().equals(word)).map(Pair::value).findFirst();
    }

    private Stream<String> values(Parameter parameter) {
        if (!declared.contains(parameter)) {
            throw new IllegalStateException("the route does not declare " + parameter);
        }
        return pairs.stream().filter(pair -> pair.name().equals(parameter.word())).map(Pair::value);
    }

    public Optional<String> text(Parameter parameter) {
        return values(parameter).findFirst();
    }

    /** The values of a search's field. A form also sends the empty ones, which mean "any". */
    public Stream<String> filled(Parameter parameter) {
        return values(parameter).filter(value -> !value.isEmpty());
    }

    public Optional<Long> filledNumber(Parameter parameter) {
        return filled(parameter)
                .findFirst()
                .map(text -> HttpMessages.number(parameter.word(), text, Long.MAX_VALUE));
    }

    /** The constant that a search's field names, in any case. */
    public <E extends Enum<E>> Optional<E> choice(Parameter parameter, Class<E> type) {
        try {
            return filled(parameter)
                    .findFirst()
                    .map(text -> Enum.valueOf(type, text.toUpperCase(Locale.ROOT)));
        } catch (IllegalArgumentException unknown) {
            String known =
                    Stream.of(type.getEnumConstants()).map(Enum::name).collect(joining(", "));
            throw invalid(parameter.word() + ": one of " + known.toLowerCase(Locale.ROOT));
        }
    }

    /** How many results a search may give. */
    public int count() {
        long count = filledNumber(Parameter.COUNT).orElse(DEFAULT_COUNT);
        if (count < 1 || count > MAX_COUNT) {
            throw invalid("count: a number from 1 to " + MAX_COUNT);
        }
        return (int) count;
    }

    public boolean isSet(Parameter parameter) {
        return text(parameter).filter("true"::equals).isPresent();
    }

    public Optional<Long> number(Parameter parameter) {
        return text(parameter)
                .map(text -> HttpMessages.number(parameter.word(), text, Long.MAX_VALUE));
    }

    /** For how long the caller wants to wait; zero if not at all. */
    public Duration patience() {
        Duration time = text(Parameter.WAIT).map(Query::time).orElse(Duration.ZERO);
        if (time.compareTo(MAX_WAIT) > 0) {
            throw invalid("wait: at most " + MAX_WAIT.toSeconds() + "s");
        }
        return time;
    }

    private static Duration time(String text) {
        try {
            return switch (text) {
                case "false" -> Duration.ZERO;
                case "", "true" -> MAX_WAIT;
                default -> WrittenTime.parseSeconds(text);
            };
        } catch (IllegalArgumentException e) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, "wait: " + e.getMessage(), e);
        }
    }

    /** With its question mark, spelt so that a leader of any release reads the same. */
    String encoded() {
        return encoded(pairs);
    }

    /** The same of what the route takes beside pages, which the next page needs too. */
    String encodedFilters() {
        return encoded(
                pairs.stream()
                        .filter(
                                pair ->
                                        declared.stream()
                                                .anyMatch(
                                                        parameter ->
                                                                parameter != Parameter.LIMIT
                                                                        && parameter
                                                                                != Parameter.AFTER
                                                                        && parameter
                                                                                .word()
                                                                                .equals(
                                                                                        pair
                                                                                                .name())))
                        .toList());
    }

    private static String encoded(List<Pair> pairs) {
        return pairs.stream()
                .map(
                        pair ->
                                URLEncoder.encode(pair.name(), UTF_8)
                                        + "="
                                        + URLEncoder.encode(pair.value(), UTF_8))
                .collect(joining("&", pairs.isEmpty() ? "" : "?", ""));
    }
}
