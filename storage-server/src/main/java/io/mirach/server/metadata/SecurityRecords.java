package io.mirach.server.metadata;

import io.mirach.model.trust.AuditRecord;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Trust;
import io.mirach.server.metadata.audit.AuditLog;
import io.mirach.server.metadata.trust.Authority;
import io.mirach.server.metadata.trust.Invitation;
import io.mirach.server.metadata.trust.Sealing;
import io.mirach.server.metadata.trust.Security;
import io.mirach.server.metadata.trust.Sso;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.pcollections.TreePMap;

/**
 * The records of {@link Security} and {@link AuditLog}, from level 3 on:
 *
 * <pre>
 * trust  authority  invitation/DIGEST  certificate/DIGEST  audit/NUMBER  audit-delivered
 * revoked/DIGEST  from level 4 on
 * sso             from level 6 on
 * recovery-key  from level 6 on
 * disabled/DIGEST  sealing  from level 7 on
 * </pre>
 *
 * An instance gathers them as they are read. Confined to one thread.
 */
final class SecurityRecords {
    private static final String TRUST = "trust";
    private static final String AUTHORITY = "authority";
    private static final String INVITATION = "invitation";
    private static final String CERTIFICATE = "certificate";
    private static final String REVOKED = "revoked";
    private static final String SSO = "sso";
    private static final String RECOVERY_KEY = "recovery-key";
    private static final String DISABLED = "disabled";
    private static final String SEALING = "sealing";
    private static final String AUDIT = "audit";
    private static final String DELIVERED = "audit-delivered";

    private Optional<Trust> trust = Optional.empty();
    private Optional<Authority> authority = Optional.empty();
    private final Map<String, Invitation> invitations = new HashMap<>();
    private final Map<String, Security.Issued> certificates = new HashMap<>();
    private final Map<String, String> revoked = new HashMap<>();
    private Optional<Sso> sso = Optional.empty();
    private Optional<String> recoveryKey = Optional.empty();
    private TreePMap<Long, AuditRecord> audit = TreePMap.empty();
    private long delivered;
    private final Map<String, Grant> disabled = new HashMap<>();
    private Optional<Sealing> sealing = Optional.empty();

    static void between(MetaState from, MetaState to, MetaRecords.Changes changes) {
        if (!from.security().equals(to.security())) {
            Optional<Security> before = from.security();
            Security now = to.security().orElseThrow();
            if (!before.map(Security::trust).equals(Optional.of(now.trust()))) {
                changes.put(TRUST, now.trust());
            }
            if (!before.map(Security::authority).equals(Optional.of(now.authority()))) {
                changes.put(AUTHORITY, now.authority());
            }
            if (!before.flatMap(Security::sealing).equals(now.sealing())) {
                changes.put(SEALING, now.sealing().orElseThrow());
            }
            changes.between(
                    DISABLED, before.map(Security::disabled).orElse(Map.of()), now.disabled());
            changes.between(
                    INVITATION,
                    before.map(Security::invitations).orElse(Map.of()),
                    now.invitations());
            changes.between(
                    CERTIFICATE,
                    before.map(Security::certificates).orElse(Map.of()),
                    now.certificates());
            changes.between(REVOKED, before.map(Security::revoked).orElse(Map.of()), now.revoked());
            if (!before.flatMap(Security::sso).equals(now.sso())) {
                now.sso()
                        .ifPresentOrElse(
                                next -> changes.put(SSO, next), () -> changes.deletes().add(SSO));
            }
            if (!before.flatMap(Security::recoveryKey).equals(now.recoveryKey())) {
                changes.put(RECOVERY_KEY, now.recoveryKey().orElseThrow());
            }
        }
        AuditLog old = from.audit();
        AuditLog log = to.audit();
        log.after(old.newest())
                .forEach(record -> changes.put(AUDIT + "/" + record.number(), record));
        for (long number = old.oldest();
                number < log.oldest() && number <= old.newest();
                number++) {
            changes.deletes().add(AUDIT + "/" + number);
        }
        if (log.delivered() != old.delivered()) {
            changes.put(DELIVERED, log.delivered());
        }
    }

    /** False if the record is none of these. */
    boolean add(String[] key, byte[] value) {
        switch (key[0]) {
            case TRUST -> trust = Optional.of(MetaRecords.read(value, Trust.class));
            case AUTHORITY -> authority = Optional.of(MetaRecords.read(value, Authority.class));
            case INVITATION -> invitations.put(key[1], MetaRecords.read(value, Invitation.class));
            case CERTIFICATE ->
                    certificates.put(key[1], MetaRecords.read(value, Security.Issued.class));
            case REVOKED -> revoked.put(key[1], MetaRecords.read(value, String.class));
            case DISABLED -> disabled.put(key[1], MetaRecords.read(value, Grant.class));
            case SEALING -> sealing = Optional.of(MetaRecords.read(value, Sealing.class));
            case SSO -> sso = Optional.of(MetaRecords.read(value, Sso.class));
            case RECOVERY_KEY -> recoveryKey = Optional.of(MetaRecords.read(value, String.class));
            case AUDIT ->
                    audit =
                            audit.plus(
                                    Long.valueOf(key[1]),
                                    MetaRecords.read(value, AuditRecord.class));
            case DELIVERED -> delivered = MetaRecords.read(value, Long.class);
            default -> {
                return false;
            }
        }
        return true;
    }

    Optional<Security> security() {
        return trust.map(
                known ->
                        new Security(
                                known,
                                authority.orElseThrow(),
                                invitations,
                                certificates,
                                revoked,
                                sso,
                                recoveryKey,
                                disabled,
                                sealing));
    }

    AuditLog audit() {
        return AuditLog.of(audit, delivered);
    }
}
