package io.mirach.backup.store;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** The credentials for an S3 server. */
public record S3Login(String accessKey, String secretKey, Optional<String> sessionToken) {
    private static final Pattern LINE =
            Pattern.compile("(?im)^\\h*(?:export\\h+)?(aws_\\w+)\\h*=\\h*([\"']?)(.*?)\\2\\h*$");

    /** From lines {@code NAME=VALUE}, as in AWS's credentials file or in a file of variables. */
    public static S3Login parse(String text, String source) {
        Map<String, String> values = new HashMap<>();
        for (MatchResult line : LINE.matcher(text).results().toList()) {
            String name = line.group(1).toUpperCase(Locale.ROOT);
            if (name.matches("AWS_ACCESS_KEY_ID|AWS_SESSION_TOKEN")
                    && !line.group(3).matches("[!-~]*")) {
                throw new MirachException(
                                ErrorCode.STORE_FAILED,
                                "line %d of %s has a space or a special character in the value of %s"
                                        .formatted(
                                                text.substring(0, line.end()).lines().count(),
                                                source,
                                                line.group(1)))
                        .withRemedy("put only the value there, and a comment on a line of its own");
            }
            if (values.put(name, line.group(3)) != null) {
                throw new MirachException(
                                ErrorCode.STORE_FAILED, source + " has " + line.group(1) + " twice")
                        .withRemedy("keep only one profile in it");
            }
        }
        return of(values, source);
    }

    public static S3Login of(Map<String, String> variables, String source) {
        String access = variables.getOrDefault("AWS_ACCESS_KEY_ID", "");
        String secret = variables.getOrDefault("AWS_SECRET_ACCESS_KEY", "");
        String token = variables.getOrDefault("AWS_SESSION_TOKEN", "");
        if (!access.matches("[!-~]+") || secret.isBlank() || !token.matches("[!-~]*")) {
            throw new MirachException(ErrorCode.STORE_FAILED, source + " has no credentials for S3")
                    .withRemedy("set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY there");
        }
        return new S3Login(access, secret, token.isEmpty() ? Optional.empty() : Optional.of(token));
    }

    @Override
    public String toString() {
        return accessKey;
    }
}
