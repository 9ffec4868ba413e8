package io.mirach.admin;

import java.util.regex.Pattern;

/**
 * The digest of a snapshot's content, from whoever has read it.
 *
 * @param digest 64 hexadecimal digits
 */
public record RecordDigestRequest(String digest) {
    private static final Pattern FORM = Pattern.compile("[0-9a-f]{64}");

    public RecordDigestRequest {
        if (digest == null || !FORM.matcher(digest).matches()) {
            throw new IllegalArgumentException("a digest is 64 hexadecimal digits");
        }
    }
}
