package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.metadata.alert.AlertState;
import io.mirach.server.metadata.alert.SealedTargets;
import io.mirach.server.metadata.trust.Authority;
import io.mirach.server.metadata.trust.Sealing;
import io.mirach.server.metadata.trust.SealingKey;
import io.mirach.server.metadata.trust.Security;
import io.mirach.server.metadata.trust.Sso;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.pcollections.PMap;

/** What members log by themselves, so that data disks hold no secret in plain text. */
@NullMarked
public sealed interface SealCommand extends MetaCommand {
    @Override
    default int level() {
        return ClusterLevel.SAFE_DEFAULTS;
    }

    /**
     * Gives nodes copies of the sealing key. Another key takes its place only if no trusted node
     * has a copy.
     *
     * @param copies see {@link Sealing#copies}
     */
    record ShareKey(String keyId, Map<String, String> copies) implements SealCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return state.security()
                    .flatMap(
                            security ->
                                    sharedIn(security)
                                            .map(
                                                    next ->
                                                            security.with(
                                                                    Optional.of(next),
                                                                    security.authority(),
                                                                    security.sso())))
                    .map(next -> MetaTransition.unchanged(state.with(next)))
                    .orElseGet(() -> outdated(state));
        }

        private Optional<Sealing> sharedIn(Security security) {
            Optional<Sealing> before = security.sealing();
            Map<String, String> all = new HashMap<>(copies);
            if (before.isPresent() && before.get().keyId().equals(keyId)) {
                all.putAll(before.get().copies());
            } else if (before.isPresent() && !before.get().holders(security.trust()).isEmpty()) {
                return Optional.empty();
            }
            all.keySet().removeIf(key -> !security.trust().isNode(key));
            return all.isEmpty()
                    ? Optional.empty()
                    : Optional.of(new Sealing(keyId, all, before.flatMap(Sealing::exposedCa)));
        }
    }

    /**
     * Replaces secrets from before level 7 by their sealed forms.
     *
     * @param auditNumber the newest record when they were read. Each change of a secret has one
     * @param alerts see {@link AlertState#sealed}
     */
    record SealSecrets(
            String keyId,
            long auditNumber,
            Optional<String> caKey,
            Optional<String> clientSecret,
            Map<String, String> alerts,
            Map<UUID, StoredHostSecrets> hosts)
            implements SealCommand {
        private static final int MAX_HOSTS = 200;

        /** Empty if nothing is left in plain text. */
        public static Optional<SealSecrets> of(MetaState state, SealingKey key) {
            Security security = state.security().orElseThrow();
            Predicate<String> plain = stored -> !SealingKey.isSealed(stored);
            SealSecrets next =
                    new SealSecrets(
                            key.id(),
                            state.audit().newest(),
                            Optional.of(security.authority().privateKey())
                                    .filter(plain)
                                    .map(key::seal),
                            security.sso().flatMap(Sso::clientSecret).filter(plain).map(key::seal),
                            state.alerts().values().stream()
                                    .filter(alert -> alert.sealed().isEmpty())
                                    .filter(alert -> SealedTargets.hasSecrets(alert.target()))
                                    .collect(
                                            Collectors.toMap(
                                                    alert -> alert.target().name(),
                                                    alert ->
                                                            key.seal(
                                                                    SealedTargets.text(
                                                                            alert.target())))),
                            state.hostSecrets().entrySet().stream()
                                    .filter(each -> !each.getValue().areSealed())
                                    .limit(MAX_HOSTS)
                                    .collect(
                                            Collectors.toMap(
                                                    Map.Entry::getKey,
                                                    each -> each.getValue().sealedBy(key::seal))));
            return next.caKey.isEmpty()
                            && next.clientSecret.isEmpty()
                            && next.alerts.isEmpty()
                            && next.hosts.isEmpty()
                    ? Optional.empty()
                    : Optional.of(next);
        }

        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            Optional<Sealing> sealing =
                    state.security()
                            .flatMap(Security::sealing)
                            .filter(now -> now.keyId().equals(keyId));
            if (sealing.isEmpty() || state.audit().newest() != auditNumber) {
                return outdated(state);
            }
            Security before = state.security().orElseThrow();
            Authority authority = caKey.map(before.authority()::withKey).orElse(before.authority());
            Security after =
                    before.with(
                            Optional.of(
                                    new Sealing(
                                            keyId,
                                            sealing.get().copies(),
                                            caKey.or(sealing.get()::exposedCa))),
                            authority,
                            before.sso()
                                    .map(
                                            sso ->
                                                    sso.withSecret(
                                                            plain -> clientSecret.orElse(plain))));
            PMap<String, AlertState> targets = state.alerts();
            for (AlertState alert : state.alerts().values()) {
                String sealed = alerts.get(alert.target().name());
                if (sealed != null) {
                    targets =
                            targets.plus(
                                    alert.target().name(),
                                    alert.with(
                                            SealedTargets.withoutSecrets(alert.target()),
                                            Optional.of(sealed)));
                }
            }
            // A mapping may have ended without a record.
            Map<UUID, StoredHostSecrets> mapped = new HashMap<>(hosts);
            mapped.keySet().removeIf(subsystem -> !state.hostSecrets().containsKey(subsystem));
            return MetaTransition.unchanged(
                    state.with(after)
                            .withAlerts(targets)
                            .withHostSecrets(state.hostSecrets().plusAll(mapped)));
        }
    }

    private static MetaTransition outdated(MetaState state) {
        return MetaTransition.refuse(
                state, ErrorCode.CONFLICT, "keys or secrets have changed meanwhile");
    }
}
