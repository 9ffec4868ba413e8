package io.mirach.backup.store;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.net.URI;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Where in S3 a store lies.
 *
 * @param prefix empty, or with a slash at its end
 */
public record S3Address(URI endpoint, String bucket, String prefix) {
    private static final Pattern FORM =
            Pattern.compile(
                    "s3(\\+http)?://([^/?#]+)/([a-z0-9][a-z0-9.-]{1,61}[a-z0-9])(?:/(.*))?");
    private static final Pattern AMAZON =
            Pattern.compile(
                    "s3[\\w.-]*?[.-]([a-z]{2}(?:-[a-z]+)+-[0-9]+)\\.amazonaws\\.com(?:\\.cn)?");

    /** Fails with INVALID_ARGUMENT, and does not repeat the text, which may hold a secret. */
    public static S3Address parse(String address) {
        if (address.contains("@") || address.contains("?")) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "a store's address may hold neither credentials nor options")
                    .withRemedy(
                            "put credentials into the workers' files: see docs/backup-stores.md");
        }
        Matcher parts = FORM.matcher(address);
        if (!parts.matches()) {
            throw malformed();
        }
        try {
            URI endpoint =
                    URI.create((parts.group(1) == null ? "https://" : "http://") + parts.group(2));
            if (endpoint.getHost() == null
                    || endpoint.getPort() == 0
                    || endpoint.getPort() > 65535) {
                throw malformed();
            }
            return new S3Address(
                    endpoint,
                    parts.group(3),
                    ObjectNames.prefixOf(Objects.requireNonNullElse(parts.group(4), "")));
        } catch (IllegalArgumentException wrong) {
            throw malformed();
        }
    }

    private static MirachException malformed() {
        return new MirachException(
                        ErrorCode.INVALID_ARGUMENT,
                        "a store's address is s3://HOST[:PORT]/BUCKET[/PREFIX], the same with s3+http://, or an absolute path")
                .withRemedy("write e.g. s3://s3.example.org/backups or /mnt/backups");
    }

    /** The one in an Amazon host's name, else the one that other servers take by default. */
    String likelyRegion() {
        Matcher amazon = AMAZON.matcher(endpoint.getHost());
        return amazon.matches() ? amazon.group(1) : "us-east-1";
    }

    @Override
    public String toString() {
        return endpoint + "/" + bucket + "/" + prefix;
    }
}
