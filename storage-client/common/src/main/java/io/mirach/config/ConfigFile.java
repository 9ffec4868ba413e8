package io.mirach.config;

import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonStreamContext;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.exc.UnrecognizedPropertyException;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Reads YAML configuration into a record whose components are the keys, in kebab case. Whatever is
 * wrong fails with INVALID_CONFIG and names the file and the key; so does an unknown key. Values
 * that need a unit stay text until {@link #size} and {@link #time} read them.
 */
public final class ConfigFile {
    private static final ObjectMapper YAML =
            YAMLMapper.builder()
                    .propertyNamingStrategy(PropertyNamingStrategies.KEBAB_CASE)
                    .enable(JsonParser.Feature.STRICT_DUPLICATE_DETECTION)
                    .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
                    .enable(DeserializationFeature.ACCEPT_SINGLE_VALUE_AS_ARRAY)
                    .build();
    private static final Pattern NUMBER = Pattern.compile("[0-9.]*");
    private static final Pattern KEY = Pattern.compile("'?([a-z-]+(?:\\.[a-z-]+)*)'?[ :].*");
    private static final Pattern PLACE = Pattern.compile("line ([0-9]+), column [0-9]+:");
    // What an editor for prose makes of a quotation mark.
    private static final String CURLY_QUOTES = "\u201c\u201d\u201e\u2018\u2019\u201a";

    private ConfigFile() {}

    /**
     * Reads a file.
     *
     * @param content the record of what may stand in it
     * @param meaning makes settings of it; what it refuses by an IllegalArgumentException or a
     *     MirachException is reported with the file's name
     */
    public static <C, S> S read(Path file, Class<C> content, Function<C, S> meaning) {
        String text = ConfigText.read(file);
        C written = parse(file, text, content);
        try {
            return meaning.apply(written);
        } catch (IllegalArgumentException refused) {
            throw invalid(file, place(text, refused.getMessage()) + refused.getMessage());
        } catch (MirachException refused) {
            throw new MirachException(
                            ErrorCode.INVALID_CONFIG,
                            file + ": " + place(text, refused.getMessage()) + refused.getMessage(),
                            refused)
                    .withRemedy(refused.remedy());
        }
    }

    /** In which line the key stands that a message begins with; empty if it names none. */
    private static String place(String text, String message) {
        Matcher named = KEY.matcher(message.lines().findFirst().orElse(""));
        return named.matches() ? lineOfKey(text, named.group(1)) : "";
    }

    private static String lineOfKey(String text, String key) {
        try (JsonParser parser = YAML.getFactory().createParser(text)) {
            while (parser.nextToken() != null) {
                if (parser.currentToken() == JsonToken.FIELD_NAME
                        && pathOf(parser.getParsingContext()).equals(key)) {
                    return line(parser.currentLocation());
                }
            }
            return "";
        } catch (IOException malformedFurtherDown) {
            return "";
        }
    }

    private static String pathOf(JsonStreamContext context) {
        return context.pathAsPointer().toString().substring(1).replace('/', '.');
    }

    private static String line(JsonLocation where) {
        return where == null || where.getLineNr() < 1 ? "" : "line " + where.getLineNr() + ": ";
    }

    private static <C> C parse(Path file, String text, Class<C> type) {
        try {
            C content = YAML.readValue(text, type);
            if (content == null) {
                throw invalid(file, "it is empty");
            }
            return content;
        } catch (UnrecognizedPropertyException unknown) {
            throw invalid(
                    file,
                    lineOfKey(text, keyOf(unknown))
                            + "unknown key '"
                            + unknown.getPropertyName()
                            + "'; known here are: "
                            + names(unknown.getKnownPropertyIds()));
        } catch (JsonMappingException wrong) {
            if (wrong.getCause() instanceof JsonProcessingException malformed) {
                throw invalid(file, lineOf(malformed) + why(malformed));
            }
            String key = keyOf(wrong);
            if (key.isEmpty()) {
                throw invalid(file, whyNoKeys(text));
            }
            throw invalid(file, lineOfKey(text, key) + key + ": " + why(wrong));
        } catch (JsonProcessingException malformed) {
            throw invalid(file, lineOf(malformed) + why(malformed));
        }
    }

    private static String whyNoKeys(String text) {
        if (text.isBlank()) {
            return "it is empty";
        }
        int noBreakSpace = text.indexOf('\u00a0');
        if (noBreakSpace >= 0) {
            long line = 1 + text.substring(0, noBreakSpace).chars().filter(c -> c == '\n').count();
            return "line "
                    + line
                    + ": a no-break space, which YAML takes for a letter; write a plain one";
        }
        return "it holds no lines of the form 'key: value'";
    }

    /** The parser's own word for it; Jackson counts from elsewhere. */
    private static String lineOf(JsonProcessingException malformed) {
        return PLACE.matcher(malformed.getOriginalMessage())
                .results()
                .reduce((first, last) -> last)
                .map(place -> "line " + place.group(1) + ": ")
                .orElseGet(() -> line(malformed.getLocation()));
    }

    private static String keyOf(JsonMappingException wrong) {
        return wrong.getPath().stream()
                .map(JsonMappingException.Reference::getFieldName)
                .filter(Objects::nonNull)
                .collect(Collectors.joining("."));
    }

    private static String names(Collection<Object> keys) {
        return keys.stream().map(String::valueOf).sorted().collect(Collectors.joining(", "));
    }

    /** Without the excerpts and places that a YAML parser adds, line by line. */
    private static String why(JsonProcessingException wrong) {
        return wrong.getOriginalMessage()
                .lines()
                .takeWhile(line -> !line.startsWith(" "))
                .collect(Collectors.joining(": "));
    }

    private static MirachException invalid(Path file, String why) {
        return new MirachException(ErrorCode.INVALID_CONFIG, file + ": " + why);
    }

    /** A value without which there is no configuration; a list must have no empty element. */
    public static <T> T required(String key, T value) {
        if (value == null) {
            throw new IllegalArgumentException("'" + key + "' is missing");
        }
        if (value instanceof List<?> list && list.stream().anyMatch(Objects::isNull)) {
            throw new IllegalArgumentException("'" + key + "' has an empty element");
        }
        return value;
    }

    /**
     * A path, made absolute. What only a shell or an editor could have meant is refused: taken as
     * it stands, it would be a new and empty folder.
     */
    public static Path path(String key, String text) {
        if (text.isBlank()) {
            throw new IllegalArgumentException(key + ": an empty path");
        }
        if (text.startsWith("~") || text.startsWith("$")) {
            throw new IllegalArgumentException(
                    key + ": write the whole path, since no shell reads this: '" + text + "'");
        }
        if (CURLY_QUOTES.indexOf(text.charAt(0)) >= 0) {
            throw new IllegalArgumentException(
                    key + ": put the path between plain quotation marks: " + text);
        }
        if (text.matches(".*,\\s*/.*")) {
            throw new IllegalArgumentException(
                    key + ": write several paths as a list, each on a line after '- ': " + text);
        }
        try {
            return Path.of(text).toAbsolutePath().normalize();
        } catch (InvalidPathException malformed) {
            throw new IllegalArgumentException(key + ": " + malformed.getMessage(), malformed);
        }
    }

    /** Bytes, written with a unit as {@link WrittenSize} reads it. */
    public static long size(String key, String text, long defaultBytes) {
        return text == null ? defaultBytes : size(key, text, WrittenSize::parse);
    }

    /** Bytes per second, such as {@code 64MiB} or {@code 64MiB/s}. */
    public static long rate(String key, String text, long defaultBytes) {
        return text == null ? defaultBytes : size(key, text, WrittenSize::parsePerSecond);
    }

    private static long size(String key, String text, ToLongFunction<String> written) {
        // Whoever leaves the unit out may have meant any.
        if (NUMBER.matcher(text.strip()).matches() && !text.strip().equals("0")) {
            throw new IllegalArgumentException(key + ": not a size such as 64MiB: '" + text + "'");
        }
        try {
            return written.applyAsLong(text);
        } catch (IllegalArgumentException wrong) {
            throw new IllegalArgumentException(key + ": " + wrong.getMessage(), wrong);
        }
    }

    /** A time, written with a unit as {@link WrittenTime} reads it. */
    public static Duration time(String key, String text, Duration defaultTime) {
        if (text == null) {
            return defaultTime;
        }
        try {
            return WrittenTime.parse(text);
        } catch (IllegalArgumentException wrong) {
            throw new IllegalArgumentException(
                    key + ": " + wrong.getMessage() + "; write e.g. 30s, 10m or 7d", wrong);
        }
    }
}
