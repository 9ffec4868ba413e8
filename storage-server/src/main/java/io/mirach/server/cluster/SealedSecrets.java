package io.mirach.server.cluster;

import io.mirach.model.ClusterLevel;
import io.mirach.model.HostOrder;
import io.mirach.model.HostSecrets;
import io.mirach.model.trust.Sha256;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.StoredHostSecrets;
import io.mirach.server.metadata.alert.AlertState;
import io.mirach.server.metadata.alert.SealedTargets;
import io.mirach.server.metadata.trust.Authority;
import io.mirach.server.metadata.trust.Sealing;
import io.mirach.server.metadata.trust.SealingKey;
import io.mirach.server.metadata.trust.Security;
import io.mirach.tls.Keyring;
import java.security.PrivateKey;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.pcollections.PMap;

/** Seals and opens the meta group's secrets on this node. Thread-safe; never blocks. */
@NullMarked
public final class SealedSecrets {
    private final Keyring keyring;
    private final Supplier<MetaState> state;
    private volatile Optional<SealingKey> opened = Optional.empty();

    SealedSecrets(Keyring keyring, Supplier<MetaState> state) {
        this.keyring = keyring;
        this.state = state;
    }

    /** A cluster without authentication has no keys by which to seal. */
    public boolean areSealed() {
        MetaState now = state.get();
        return now.security().isPresent()
                && now.level().inForce() >= ClusterLevel.SAFE_DEFAULTS
                && keyring.key().isPresent();
    }

    private Optional<Sealing> sealing() {
        return state.get().security().flatMap(Security::sealing);
    }

    /** Empty unless this node has a copy. */
    public Optional<SealingKey> key() {
        return keyring.key().flatMap(own -> keyBy(Sha256.ofKey(own.getPublic()), own.getPrivate()));
    }

    /** The same by a key that this node has, or had. Once opened, it stays in memory. */
    public Optional<SealingKey> keyBy(String digest, PrivateKey own) {
        Optional<Sealing> sealing = sealing();
        Optional<SealingKey> key =
                opened.filter(known -> sealing.map(Sealing::keyId).equals(Optional.of(known.id())))
                        .or(
                                () ->
                                        sealing.map(now -> now.copies().get(digest))
                                                .map(copy -> SealingKey.ofCopy(copy, own)));
        if (key.isPresent()) {
            opened = key;
        }
        return key;
    }

    /** What to log in place of a secret. Fails with NOT_READY until this node has the key. */
    public String seal(String secret) {
        return areSealed() ? key().orElseThrow(this::notReady).seal(secret) : secret;
    }

    /**
     * The same for a host's secrets. It also fails with NOT_READY while the mapping has its secrets
     * from before the raise: apply would take a repetition for a change, and fence the host.
     */
    public StoredHostSecrets seal(HostSecrets plain, Optional<HostOrder> mapping) {
        if (areSealed()
                && mapping.map(order -> state.get().hostSecrets().get(order.subsystem()))
                        .filter(had -> !had.areSealed())
                        .isPresent()) {
            throw new MirachException(
                    ErrorCode.NOT_READY, "the mapping's secrets are just being encrypted");
        }
        return StoredHostSecrets.of(plain).sealedBy(this::seal);
    }

    /** Fails with NOT_READY until this node has the key, and with CONFLICT if that is lost. */
    public String open(String stored) {
        if (!SealingKey.isSealed(stored)) {
            return stored;
        }
        SealingKey key = key().orElseThrow(this::notReady);
        if (!SealingKey.isSealedBy(key.id(), stored)) {
            throw new MirachException(
                            ErrorCode.CONFLICT, "this secret was lost with the nodes' keys")
                    .withRemedy("set it again; see 'mirach status --detail'");
        }
        return key.open(stored);
    }

    /** With a CA that can sign. It must never be logged. Fails with NOT_READY. */
    public Security withOpenCa(Security security) {
        Authority ca = security.authority();
        if (sealing().filter(now -> now.hasLost(ca.privateKey())).isPresent()) {
            throw new MirachException(ErrorCode.NOT_READY, "the lost CA is being replaced");
        }
        return security.with(security.sealing(), ca.withKey(open(ca.privateKey())), security.sso());
    }

    /** The newest state, with only the alert targets that this node can send to. */
    public MetaState withOpenAlerts() {
        MetaState now = state.get();
        PMap<String, AlertState> alerts = now.alerts();
        for (AlertState alert : now.alerts().values()) {
            if (alert.sealed().isPresent()) {
                String name = alert.target().name();
                String sealed = alert.sealed().get();
                Optional<AlertState> open =
                        key().filter(key -> SealingKey.isSealedBy(key.id(), sealed))
                                .map(
                                        key ->
                                                alert.with(
                                                        SealedTargets.parse(key.open(sealed)),
                                                        Optional.empty()));
                alerts = open.isPresent() ? alerts.plus(name, open.get()) : alerts.minus(name);
            }
        }
        return now.withAlerts(alerts);
    }

    private MirachException notReady() {
        String holders =
                state.get()
                        .security()
                        .flatMap(
                                security ->
                                        security.sealing()
                                                .map(
                                                        now ->
                                                                String.join(
                                                                        ", ",
                                                                        now.holders(
                                                                                security.trust()))))
                        .orElse("");
        return new MirachException(
                        ErrorCode.NOT_READY,
                        "the metadata leader cannot open the cluster's secrets yet")
                .withRemedy(
                        holders.isEmpty()
                                ? "repeat this command once all metadata members are up; for one that is lost for good, run 'mirach access revoke node NAME --force'"
                                : "start one of "
                                        + holders
                                        + "; if all are lost for good, run 'mirach access revoke node NAME --force' for each");
    }
}
