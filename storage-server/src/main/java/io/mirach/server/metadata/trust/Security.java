package io.mirach.server.metadata.trust;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import io.mirach.model.ClusterImage;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Sha256;
import io.mirach.model.trust.Trust;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiPredicate;
import java.util.stream.Stream;

/**
 * Who has access to a cluster, and how more get it. It lies beside the map, from level 3 on.
 * Immutable and pure; a change that is refused fails with a MirachException.
 *
 * @param invitations by the digest of a code's secret
 * @param certificates the newest of each machine, by the digest of its key
 * @param revoked whose each key was that has left the trust, by its digest; from level 4 on
 * @param sso from level 6 on
 * @param recoveryKey the public half of the key that opens the disks, in PEM; from level 6 on
 * @param disabled what a recovery has taken out of the trust until root confirms it; from level 7
 *     on
 * @param sealing from level 7 on
 */
public record Security(
        Trust trust,
        Authority authority,
        Map<String, Invitation> invitations,
        Map<String, Issued> certificates,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) @JsonSetter(nulls = Nulls.AS_EMPTY)
                Map<String, String> revoked,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Sso> sso,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> recoveryKey,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) @JsonSetter(nulls = Nulls.AS_EMPTY)
                Map<String, Grant> disabled,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Sealing> sealing) {
    /** The name that {@link #revoke} has for one key, token or code. */
    public static final String BY_ID = "id";

    // The trust travels whole, compressed, in one frame.
    private static final int MAX_TRUST_BYTES = 900_000;
    private static final long BYTES_PER_GRANT = 60;
    private static final int MAX_INVITATIONS = 2000;
    public static final int MAX_ENROLLED = 1000;
    public static final int MAX_SSO_LOGINS = 16;
    // What platforms and single sign-on cannot take, so that administrators can still make tokens
    // and add nodes.
    private static final int RESERVED_TRUST_BYTES = MAX_TRUST_BYTES / 4;

    /**
     * @param authority see {@link Authority#id}
     */
    public record Issued(String authority, long expiresAtMs) {}

    public Security {
        invitations = ClusterImage.shared(invitations);
        certificates = ClusterImage.shared(certificates);
        revoked = ClusterImage.shared(revoked);
        disabled = ClusterImage.shared(disabled);
    }

    /** The first, which trusts these nodes. */
    public static Security of(
            UUID clusterId, boolean closed, Authority authority, Map<String, Grant> nodes) {
        return new Security(
                new Trust(1, clusterId, closed, authority.certificates(), nodes),
                authority,
                Map.of(),
                Map.of(),
                Map.of(),
                Optional.empty(),
                Optional.empty(),
                Map.of(),
                Optional.empty());
    }

    private Security with(Trust next) {
        return new Security(
                next,
                authority,
                invitations,
                kept(
                        certificates,
                        (digest, issued) ->
                                next.grants().containsKey(digest) || disabled.containsKey(digest)),
                revoked,
                sso,
                recoveryKey,
                disabled,
                sealing);
    }

    private Security keeping(BiPredicate<String, Invitation> chosen) {
        return new Security(
                trust,
                authority,
                kept(invitations, chosen),
                certificates,
                revoked,
                sso,
                recoveryKey,
                disabled,
                sealing);
    }

    private Security with(String secretDigest, Invitation invitation) {
        return new Security(
                trust,
                authority,
                ClusterImage.shared(invitations).plus(secretDigest, invitation),
                certificates,
                revoked,
                sso,
                recoveryKey,
                disabled,
                sealing);
    }

    private static <V> Map<String, V> kept(Map<String, V> all, BiPredicate<String, V> chosen) {
        return ClusterImage.shared(all)
                .minusAll(
                        all.entrySet().stream()
                                .filter(each -> !chosen.test(each.getKey(), each.getValue()))
                                .map(Map.Entry::getKey)
                                .toList());
    }

    private Security withoutExpired(long nowMs) {
        return with(trust.without((digest, grant) -> grant.hasExpired(nowMs)))
                .keeping((digest, code) -> code.expiresAtMs() > nowMs);
    }

    /** Those that are trusted, and those that are disabled. Both keep their names and projects. */
    public Map<String, Grant> allGrants() {
        return ClusterImage.shared(trust.grants()).plusAll(disabled);
    }

    /** Only nodes stay trusted, since the recovery needs them. */
    public Security withOnlyNodesEnabled() {
        return enabling((digest, grant) -> grant.role() == Role.NODE);
    }

    public Security withAllEnabled() {
        return disabled.isEmpty() ? this : enabling((digest, grant) -> true);
    }

    private Security enabling(BiPredicate<String, Grant> chosen) {
        Trust next =
                new Trust(
                        trust.version() + 1,
                        trust.clusterId(),
                        trust.closed(),
                        trust.authority(),
                        kept(allGrants(), chosen));
        return new Security(
                next,
                authority,
                invitations,
                certificates,
                revoked,
                sso,
                recoveryKey,
                kept(allGrants(), chosen.negate()),
                sealing);
    }

    /** Keys among them are revoked for good, unless they are trusted by now. */
    private Security withoutDisabled(BiPredicate<String, Grant> chosen) {
        Map<String, Grant> gone = kept(disabled, chosen);
        return gone.isEmpty()
                ? this
                : new Security(
                                trust,
                                authority,
                                invitations,
                                certificates,
                                revoked,
                                sso,
                                recoveryKey,
                                kept(disabled, chosen.negate()),
                                sealing)
                        .withRevokedKeysOf(gone);
    }

    /** The same secrets, sealed or opened. The trust stays as it is. */
    public Security with(Optional<Sealing> nextSealing, Authority sameCa, Optional<Sso> sameSso) {
        return new Security(
                trust,
                sameCa,
                invitations,
                certificates,
                revoked,
                sameSso,
                recoveryKey,
                disabled,
                nextSealing);
    }

    public Security withClosed(boolean closed) {
        return with(trust.withClosed(closed));
    }

    public Security with(Authority next) {
        return next.equals(authority)
                ? this
                : new Security(
                        trust.withAuthority(next.certificates()),
                        next,
                        invitations,
                        certificates,
                        revoked,
                        sso,
                        recoveryKey,
                        disabled,
                        sealing);
    }

    public Security withRecoveryKey(String pem) {
        return new Security(
                trust,
                authority,
                invitations,
                certificates,
                revoked,
                sso,
                Optional.of(pem),
                disabled,
                sealing);
    }

    public Security certified(String digest, Issued issued) {
        return trust.ofKey(digest).isEmpty()
                ? this
                : new Security(
                        trust,
                        authority,
                        invitations,
                        ClusterImage.shared(certificates).plus(digest, issued),
                        revoked,
                        sso,
                        recoveryKey,
                        disabled,
                        sealing);
    }

    /** Remembers the keys that an earlier trust had and this one lacks. */
    public Security withRevokedKeysOf(Trust earlier) {
        return withRevokedKeysOf(earlier.grants());
    }

    private Security withRevokedKeysOf(Map<String, Grant> earlier) {
        Map<String, String> all = new HashMap<>(revoked);
        earlier.forEach(
                (digest, grant) -> {
                    if (grant.role().isMachine() && !trust.grants().containsKey(digest)) {
                        all.put(digest, grant.role().kind() + " " + grant.name());
                    }
                });
        return new Security(
                trust,
                authority,
                invitations,
                certificates,
                all,
                sso,
                recoveryKey,
                disabled,
                sealing);
    }

    /** Without the codes that are not used yet. */
    public Security withoutOpenCodes() {
        return keeping((digest, code) -> !code.usedBy().isEmpty());
    }

    /** With the unused codes of an earlier state again. */
    public Security withOpenCodesOf(Security earlier) {
        Map<String, Invitation> open =
                kept(earlier.invitations, (digest, code) -> code.usedBy().isEmpty());
        return new Security(
                trust,
                authority,
                ClusterImage.shared(invitations).plusAll(open),
                certificates,
                revoked,
                sso,
                recoveryKey,
                disabled,
                sealing);
    }

    public Security invite(String secretDigest, Invitation invitation) {
        if (invitations.containsKey(secretDigest)) {
            return this;
        }
        Security now = withoutExpired(invitation.madeAtMs());
        now.requireFree(invitation.grant(), invitation.replace(), "");
        if (now.invitations.size() >= MAX_INVITATIONS) {
            throw new MirachException(
                            ErrorCode.OVER_QUOTA,
                            MAX_INVITATIONS + " codes were made in the last 24 h")
                    .withRemedy("mirach access ls");
        }
        return now.with(secretDigest, invitation);
    }

    /** What a join token would grant. Fails with UNAUTHENTICATED unless it is valid and unused. */
    public Grant promised(String secret, long nowMs) {
        return invitation(Sha256.ofText(secret), "", nowMs).grant();
    }

    /** What a code gives. Fails with UNAUTHENTICATED unless that key or token may use it now. */
    public Invitation invitation(String secretDigest, String digest, long nowMs) {
        return Optional.ofNullable(invitations.get(secretDigest))
                .filter(code -> code.expiresAtMs() > nowMs)
                .filter(
                        code ->
                                code.usedBy().isEmpty()
                                        || (code.usedBy().equals(digest)
                                                && trust.grants().containsKey(digest)))
                .orElseThrow(
                        () ->
                                new MirachException(
                                                ErrorCode.UNAUTHENTICATED,
                                                "this code is unknown, used, revoked or older than 24 h")
                                        .withRemedy("ask an administrator for a new one"));
    }

    /**
     * Gives what a code promises. The key or token that did so may repeat it.
     *
     * @param name that a machine has; empty for a user
     */
    public Security redeem(String secretDigest, String digest, String name, long nowMs) {
        Invitation invitation = invitation(secretDigest, digest, nowMs);
        if (!invitation.usedBy().isEmpty()) {
            return this;
        }
        Grant promised = invitation.grant();
        String expected = promised.role().isUser() ? "" : promised.name();
        if (promised.role().isUser() != name.isEmpty()
                || !(expected.isEmpty() || expected.equals(name))) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "this code is for "
                                    + promised.role().kind()
                                    + " '"
                                    + promised.name()
                                    + "', not for '"
                                    + name
                                    + "'")
                    .withRemedy("correct 'name' in the configuration, or get a code for this name");
        }
        return with(secretDigest, invitation.used(digest))
                .grant(
                        digest,
                        invitation.grantAt(nowMs, name.isEmpty() ? promised.name() : name),
                        invitation.replace(),
                        nowMs);
    }

    /** Trusts a key or token. */
    public Security grant(String digest, Grant grant, boolean replace, long nowMs) {
        if (grant.equals(trust.grants().get(digest))) {
            return this;
        }
        Grant known = allGrants().get(digest);
        if (known != null
                && !(grant.role().isMachine() && known.isOf(grant.role().kind(), grant.name()))) {
            throw new MirachException(ErrorCode.CONFLICT, "this key is another machine's")
                    .withRemedy("give each machine a state-dir of its own, and copy none");
        }
        Security now = withoutExpired(nowMs);
        now.requireFree(grant, replace, digest);
        BiPredicate<String, Grant> replaced =
                (other, its) ->
                        grant.role().isMachine() && its.isOf(grant.role().kind(), grant.name());
        Trust next = now.trust.without(replaced).with(digest, grant);
        requireWithin(next, MAX_TRUST_BYTES);
        return now.with(next).withoutDisabled(replaced);
    }

    /**
     * Trusts the key of a gateway for one project's orders. It replaces nothing, and may be
     * repeated.
     */
    public Security enrol(String digest, String name, String project, long nowMs) {
        if (trust.ofKey(digest)
                .filter(known -> known.name().equals(name) && known.isForOrdersOf(project))
                .isPresent()) {
            return this;
        }
        if (revoked.containsKey(digest)) {
            throw new MirachException(
                            ErrorCode.FORBIDDEN, "this key was revoked, and is never trusted again")
                    .withRemedy("empty the gateway's state-dir, restart it, and enrol its new key");
        }
        boolean promised =
                invitations.values().stream()
                        .anyMatch(
                                code ->
                                        code.usedBy().isEmpty()
                                                && code.expiresAtMs() > nowMs
                                                && code.grant().isOf(Role.GATEWAY.kind(), name));
        if (promised || trust.ofGateway(name).isPresent()) {
            throw nameTaken(name);
        }
        if (trust.gateways(grant -> grant.isForOrdersOf(project)).size() >= MAX_ENROLLED) {
            throw new MirachException(
                            ErrorCode.OVER_QUOTA,
                            "project " + project + " has " + MAX_ENROLLED + " gateways already")
                    .withRemedy("remove those that are gone: mirach gateway rm NAME");
        }
        TrustRules.requireOwnId(this, digest);
        Security next = grant(digest, Grant.forOrdersOf(project, name), false, nowMs);
        requireWithin(next.trust, MAX_TRUST_BYTES - RESERVED_TRUST_BYTES);
        return next;
    }

    public static MirachException nameTaken(String gateway) {
        return new MirachException(ErrorCode.CONFLICT, "another gateway is named '" + gateway + "'")
                .withRemedy("choose another name, or remove that gateway first");
    }

    /** Other settings end all logins, because those may have rested on the old ones. */
    public Security withSso(Optional<Sso> next) {
        if (next.filter(now -> sso.filter(now::hasSettingsOf).isPresent()).isPresent()) {
            return this;
        }
        return new Security(
                trust.without((digest, grant) -> grant.bySso()),
                authority,
                invitations,
                certificates,
                revoked,
                next,
                recoveryKey,
                disabled,
                sealing);
    }

    /**
     * Trusts the token of a user whom the provider has vouched for. It ends that user's tokens with
     * another role, and the oldest beyond {@link #MAX_SSO_LOGINS}.
     *
     * @param settings the {@link Sso#id} by which the user was judged
     */
    public Security logIn(UUID settings, String digest, Grant grant, long nowMs) {
        if (!grant.bySso() || sso.filter(now -> now.id().equals(settings)).isEmpty()) {
            throw new MirachException(
                            ErrorCode.CONFLICT, "the settings of single sign-on have just changed")
                    .withRemedy("log in again");
        }
        List<String> newest =
                trust.grants().entrySet().stream()
                        .filter(each -> !each.getKey().equals(digest))
                        .filter(
                                each ->
                                        each.getValue()
                                                .equals(
                                                        grant.with(
                                                                grant.name(),
                                                                each.getValue().expiresAtMs())))
                        .sorted(
                                Map.Entry.<String, Grant>comparingByValue(
                                                Comparator.comparingLong(Grant::expiresAtMs)
                                                        .reversed())
                                        .thenComparing(Map.Entry.comparingByKey()))
                        .limit(MAX_SSO_LOGINS - 1)
                        .map(Map.Entry::getKey)
                        .toList();
        Trust left =
                trust.without(
                        (other, its) ->
                                its.name().equals(grant.name())
                                        && !other.equals(digest)
                                        && !newest.contains(other));
        Security next = with(left).grant(digest, grant, false, nowMs);
        requireWithin(next.trust, MAX_TRUST_BYTES - RESERVED_TRUST_BYTES);
        return next;
    }

    /** Has a token end one life from now. One that has ended stays so. */
    public Security renew(String digest, long nowMs) {
        Grant grant =
                trust.ofToken(digest, nowMs)
                        .orElseThrow(
                                () ->
                                        new MirachException(
                                                        ErrorCode.UNAUTHENTICATED,
                                                        "this token has expired or is revoked")
                                                .withRemedy(
                                                        "an administrator makes a new one by 'mirach token create'"));
        long endMs = nowMs + grant.lifeMs().orElse(0L);
        return endMs <= grant.expiresAtMs()
                ? this
                : with(trust.with(digest, grant.with(grant.name(), endMs)));
    }

    private static void requireWithin(Trust next, int maxBytes) {
        if (next.grants().values().stream().mapToLong(Security::bytesOf).sum() > maxBytes) {
            throw new MirachException(
                            ErrorCode.OVER_QUOTA,
                            "the cluster has as many keys and tokens as it can hold")
                    .withRemedy("see 'mirach access ls', and revoke some");
        }
    }

    private static long bytesOf(Grant grant) {
        return BYTES_PER_GRANT
                + grant.name().getBytes(StandardCharsets.UTF_8).length
                + Stream.concat(grant.projects().stream(), grant.hosts().stream())
                        .mapToInt(String::length)
                        .sum()
                + grant.ordersOf().orElse("").length();
    }

    /** A machine has one key, and a user one role: an auditor is never an administrator too. */
    private void requireFree(Grant grant, boolean replace, String ownDigest) {
        String kind = grant.role().kind();
        if (grant.role().isMachine()) {
            if (!replace
                    && allGrants().entrySet().stream()
                            .anyMatch(
                                    other ->
                                            other.getValue().isOf(kind, grant.name())
                                                    && !other.getKey().equals(ownDigest))) {
                throw new MirachException(
                                ErrorCode.CONFLICT,
                                kind + " '" + grant.name() + "' has a key already")
                        .withRemedy("choose another name; or add --replace, which ends that key");
            }
            return;
        }
        Stream.concat(
                        allGrants().values().stream(),
                        invitations.values().stream()
                                .filter(code -> code.usedBy().isEmpty())
                                .map(Invitation::grant))
                .filter(other -> other.isOf(kind, grant.name()))
                .filter(
                        other ->
                                other.role() != grant.role()
                                        || !other.projects().equals(grant.projects()))
                .findFirst()
                .ifPresent(
                        other -> {
                            throw new MirachException(
                                            ErrorCode.CONFLICT,
                                            ("user '"
                                                            + grant.name()
                                                            + "' is "
                                                            + other.role().word()
                                                            + " "
                                                            + String.join(",", other.projects()))
                                                    .strip())
                                    .withRemedy(
                                            "a user has one role; first: mirach access revoke user "
                                                    + grant.name());
                        });
    }

    /**
     * Without the keys, tokens and codes of a name. Equal to this one if there are none.
     *
     * @param kind see {@link Role#kind}, or {@link #BY_ID}
     */
    public Security revoke(String kind, String name) {
        BiPredicate<String, Grant> meant =
                (digest, grant) ->
                        kind.equals(BY_ID)
                                ? Trust.idOf(digest).equals(name)
                                : grant.isOf(kind, name);
        return withoutDisabled(meant)
                .with(trust.without(meant))
                .keeping((digest, code) -> !meant.test(digest, code.grant()));
    }
}
