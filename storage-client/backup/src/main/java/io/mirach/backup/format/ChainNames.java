package io.mirach.backup.format;

import io.mirach.model.backup.Piece;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Where the objects of a chain lie in their store. */
public record ChainNames(UUID chain) {
    public static final String STORE = "store.json";
    public static final String RECORDS = "records";

    private static final Pattern NUMBERED =
            Pattern.compile(".*/(0|[1-9][0-9]{0,17})(-[-0-9a-f]+)?");

    public String keys() {
        return chain + "/keys";
    }

    public String key(long number) {
        return keys() + "/" + number;
    }

    public String manifests() {
        return chain + "/backups";
    }

    public String manifest(long number) {
        return manifests() + "/" + number;
    }

    public String receipts() {
        return chain + "/published";
    }

    public String receipt(long number) {
        return receipts() + "/" + number;
    }

    public String records() {
        return RECORDS + "/" + chain;
    }

    public String parts() {
        return chain + "/data";
    }

    public String part(long number, long attempt, int region, int part) {
        return parts() + "/" + number + "-" + attempt + "-" + region + "-" + part;
    }

    public String part(int region, Piece piece, int part) {
        return part(piece.number(), piece.attempt(), region, part);
    }

    public String garbage() {
        return chain + "/garbage";
    }

    public String successors() {
        return "successors/" + chain;
    }

    /** The number with which the last word of a name begins; empty for a stranger's object. */
    public static OptionalLong numberOf(String name) {
        Matcher matcher = NUMBERED.matcher(name);
        return matcher.matches()
                ? OptionalLong.of(Long.parseLong(matcher.group(1)))
                : OptionalLong.empty();
    }

    public static Optional<UUID> chainOf(String text) {
        return text.matches("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")
                ? Optional.of(UUID.fromString(text))
                : Optional.empty();
    }
}
