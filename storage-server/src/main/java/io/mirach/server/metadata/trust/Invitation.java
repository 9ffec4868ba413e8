package io.mirach.server.metadata.trust;

import io.mirach.model.trust.Grant;

/**
 * What a code gives.
 *
 * @param grant as it would be if the code were used when it was made
 * @param madeAtMs since 1970
 * @param replace whether it may take the place of a key under that name
 * @param usedBy the digest of the key or token that has used it; empty until then
 */
public record Invitation(Grant grant, long madeAtMs, boolean replace, String usedBy) {
    private static final long LIFE_MS = 24 * 3_600_000;

    public long expiresAtMs() {
        return madeAtMs + LIFE_MS;
    }

    Invitation used(String digest) {
        return new Invitation(grant, madeAtMs, replace, digest);
    }

    /** A token's life begins when the code is used. */
    Grant grantAt(long nowMs, String name) {
        return grant.with(name, grant.role().isUser() ? grant.expiresAtMs() - madeAtMs + nowMs : 0);
    }
}
