package io.mirach.model.trust;

import io.mirach.model.ClusterImage;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Whom a cluster trusts. Every node and gateway keeps a copy. A machine is trusted because its key
 * is named here, whoever signed its certificate and whatever the dates in it.
 *
 * @param version grows with every change; below 1 only while the nodes get new keys
 * @param closed whether callers without a credential are refused
 * @param authority the certificates of the cluster's CA, in PEM, the issuing one first
 * @param grants by the SHA-256 of a public key or of a token, in hex
 */
public record Trust(
        long version, UUID clusterId, boolean closed, String authority, Map<String, Grant> grants) {
    /** The version of a rekey's temporary trust while nodes are still joining. */
    public static final long GATHERING = -1;

    /** The version of that trust once it names all nodes that return. */
    public static final long GATHERED = 0;

    private static final int ID_CHARS = 16;

    public Trust {
        Objects.requireNonNull(clusterId, "clusterId");
        Objects.requireNonNull(authority, "authority");
        grants = ClusterImage.shared(grants);
    }

    /** Whether it is that of a rekey, and not from the meta group's log. */
    public boolean temporary() {
        return version <= GATHERED;
    }

    /** Whether it has all keys and tokens of the other. */
    public boolean namesAllOf(Trust other) {
        return grants.keySet().containsAll(other.grants.keySet());
    }

    /** What people call a key or token by. It is no secret. */
    public static String idOf(String digest) {
        return digest.substring(0, Math.min(ID_CHARS, digest.length()));
    }

    /** Public keys are no secrets, so none counts as a token. */
    public Optional<Grant> ofToken(String digest, long nowMs) {
        return Optional.ofNullable(grants.get(digest))
                .filter(grant -> grant.role().isUser() && !grant.hasExpired(nowMs));
    }

    public Optional<Grant> ofKey(String digest) {
        return Optional.ofNullable(grants.get(digest)).filter(grant -> grant.role().isMachine());
    }

    public boolean isNode(String keyDigest) {
        return ofKey(keyDigest).filter(grant -> grant.role() == Role.NODE).isPresent();
    }

    /** The digest of the key of a node or gateway. */
    public Optional<String> keyOf(Role role, String name) {
        return grants.entrySet().stream()
                .filter(each -> each.getValue().isOf(role.kind(), name))
                .map(Map.Entry::getKey)
                .findFirst();
    }

    public Optional<Grant> ofGateway(String name) {
        return keyOf(Role.GATEWAY, name).flatMap(this::ofKey);
    }

    /** The names of the gateways whose grants are chosen. */
    public Set<String> gateways(Predicate<Grant> chosen) {
        return grants.values().stream()
                .filter(grant -> grant.role() == Role.GATEWAY && chosen.test(grant))
                .map(Grant::name)
                .collect(Collectors.toSet());
    }

    /** The same version with as much as somebody needs to know. */
    public Trust toldTo(Role reader) {
        return reader == Role.NODE
                ? this
                : new Trust(
                        version,
                        clusterId,
                        closed,
                        authority,
                        filtered(
                                (digest, grant) ->
                                        reader == Role.GATEWAY
                                                && (grant.role() == Role.NODE
                                                        || grant.role() == Role.CLIENT)));
    }

    public Trust with(String digest, Grant grant) {
        return new Trust(
                version + 1,
                clusterId,
                closed,
                authority,
                ClusterImage.shared(grants).plus(digest, grant));
    }

    /** This one itself if none is chosen. */
    public Trust without(BiPredicate<String, Grant> chosen) {
        Map<String, Grant> left = filtered(chosen.negate());
        return left.size() == grants.size()
                ? this
                : new Trust(version + 1, clusterId, closed, authority, left);
    }

    public Trust withClosed(boolean next) {
        return next == closed ? this : new Trust(version + 1, clusterId, next, authority, grants);
    }

    public Trust withAuthority(String next) {
        return new Trust(version + 1, clusterId, closed, next, grants);
    }

    private Map<String, Grant> filtered(BiPredicate<String, Grant> kept) {
        return grants.entrySet().stream()
                .filter(each -> kept.test(each.getKey(), each.getValue()))
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }
}
