package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Trust;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.metadata.trust.Authority;
import io.mirach.server.metadata.trust.Invitation;
import io.mirach.server.metadata.trust.SealingKey;
import io.mirach.server.metadata.trust.Security;
import io.mirach.server.metadata.trust.Sso;
import io.mirach.tls.RecoveryKey;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Changes of who has access. The map's version stays as it is. */
public sealed interface TrustCommand extends MetaCommand {
    /** The next state; fails with a MirachException to refuse. */
    Security change(Security before);

    @Override
    default MetaTransition apply(MetaState state, ClusterImage image) {
        if (state.security().isEmpty()) {
            return MetaTransition.refuse(
                    state,
                    ErrorCode.CONFLICT,
                    "the cluster is not secured",
                    "mirach cluster enable-tls");
        }
        try {
            return to(state, change(state.security().get()));
        } catch (MirachException e) {
            return MetaTransition.refuse(state, e.code(), e.getMessage(), e.remedy());
        } catch (IllegalArgumentException e) {
            return MetaTransition.refuse(state, ErrorCode.INVALID_ARGUMENT, e.getMessage());
        }
    }

    /** The reply's id is the version of the trust. */
    private static MetaTransition to(MetaState state, Security next) {
        return new MetaTransition(
                state.with(next), MetaReply.ok(state.version(), next.trust().version()));
    }

    /** The cluster gets its CA, and trusts its nodes' keys. */
    record Secure(Security first) implements TrustCommand {
        @Override
        public int level() {
            return first.sealing().isPresent() ? ClusterLevel.SAFE_DEFAULTS : 0;
        }

        @Override
        public Security change(Security before) {
            // A repetition is sealed by another key.
            boolean same =
                    first.sealing().isPresent()
                            ? before.authority().id().equals(first.authority().id())
                            : before.authority().equals(first.authority());
            if (!same) {
                throw new MirachException(ErrorCode.CONFLICT, "the cluster is secured already");
            }
            return before;
        }

        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return state.security().isEmpty()
                    ? to(state, first)
                    : TrustCommand.super.apply(state, image);
        }

        @Override
        public String described() {
            return "secure with " + first.authority();
        }
    }

    record SetClosed(boolean closed) implements TrustCommand {
        @Override
        public Security change(Security before) {
            return before.withClosed(closed);
        }
    }

    /** From now on new disks must be encrypted, and this key is to open them. */
    record SetRecoveryKey(String publicKey) implements TrustCommand {
        @Override
        public Security change(Security before) {
            return before.withRecoveryKey(RecoveryKey.parse(publicKey).pem());
        }

        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            MetaTransition done = TrustCommand.super.apply(state, image);
            return state.recovery()
                    .filter(any -> done.reply().code() == ErrorCode.OK)
                    .map(
                            last ->
                                    new MetaTransition(
                                            done.next().with(last.withDiskKeyKnown()),
                                            done.reply()))
                    .orElse(done);
        }

        @Override
        public String described() {
            return "recovery key " + RecoveryKey.parse(publicKey).id();
        }
    }

    record Invite(String secretDigest, Invitation invitation) implements TrustCommand {
        @Override
        public Security change(Security before) {
            return before.invite(secretDigest, invitation);
        }

        @Override
        public String described() {
            return "code "
                    + Trust.idOf(secretDigest)
                    + " for "
                    + TrustCommand.described(invitation.grant());
        }
    }

    /** See {@link Security#redeem}. */
    record Redeem(String secretDigest, String digest, String name, long nowMs)
            implements TrustCommand {
        @Override
        public Security change(Security before) {
            return before.redeem(secretDigest, digest, name, nowMs);
        }

        @Override
        public String described() {
            return "code " + Trust.idOf(secretDigest) + " is used by " + Trust.idOf(digest);
        }
    }

    record AddToken(String digest, Grant grant, long nowMs) implements TrustCommand {
        @Override
        public Security change(Security before) {
            return before.grant(digest, grant, false, nowMs);
        }

        @Override
        public String described() {
            return "token " + Trust.idOf(digest) + " for " + TrustCommand.described(grant);
        }
    }

    record AddClient(String digest, String name, boolean replace, long nowMs)
            implements TrustCommand {
        @Override
        public Security change(Security before) {
            return before.grant(
                    digest,
                    new Grant(
                            Role.CLIENT,
                            name,
                            List.of(),
                            List.of(),
                            0,
                            Optional.empty(),
                            Optional.empty(),
                            Optional.empty()),
                    replace,
                    nowMs);
        }
    }

    /** See {@link Security#enrol}. A gateway in the map keeps its name, also without a key. */
    record Enrol(String digest, String name, String project, long nowMs) implements TrustCommand {
        @Override
        public Security change(Security before) {
            return before.enrol(digest, name, project, nowMs);
        }

        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            boolean keyless =
                    state.security()
                            .filter(known -> known.trust().ofGateway(name).isEmpty())
                            .isPresent();
            if (keyless && image.gateways().containsKey(name)) {
                MirachException taken = Security.nameTaken(name);
                return MetaTransition.refuse(
                        state, taken.code(), taken.getMessage(), taken.remedy());
            }
            return TrustCommand.super.apply(state, image);
        }

        @Override
        public String described() {
            return "key "
                    + Trust.idOf(digest)
                    + " for gateway "
                    + name
                    + " with the orders of "
                    + project;
        }
    }

    /** See {@link Security#renew}. */
    record Renew(String digest, long nowMs) implements TrustCommand {
        @Override
        public Security change(Security before) {
            return before.renew(digest, nowMs);
        }

        @Override
        public String described() {
            return "renew token " + Trust.idOf(digest);
        }
    }

    /** See {@link Security#withSso}. */
    record SetSso(Sso sso) implements TrustCommand {
        @Override
        public int level() {
            return sso.clientSecret().filter(SealingKey::isSealed).isPresent()
                    ? ClusterLevel.SAFE_DEFAULTS
                    : 0;
        }

        @Override
        public Security change(Security before) {
            return before.withSso(Optional.of(sso));
        }

        @Override
        public String described() {
            return "single sign-on at " + sso;
        }
    }

    record RemoveSso() implements TrustCommand {
        @Override
        public Security change(Security before) {
            return before.withSso(Optional.empty());
        }
    }

    /**
     * See {@link Security#logIn}.
     *
     * @param subject the provider's id of the user, for the audit log
     */
    record SsoLogin(UUID settings, String digest, Grant grant, String subject, long nowMs)
            implements TrustCommand {
        @Override
        public Security change(Security before) {
            return before.logIn(settings, digest, grant, nowMs);
        }

        @Override
        public String described() {
            return "token %s for %s, subject %s"
                    .formatted(Trust.idOf(digest), TrustCommand.described(grant), subject);
        }
    }

    /** See {@link Security#revoke}. */
    record Revoke(String kind, String name) implements TrustCommand {
        @Override
        public Security change(Security before) {
            return before.revoke(kind, name);
        }
    }

    /** Enables the keys and tokens that a recovery has disabled. */
    record Confirm() implements TrustCommand {
        @Override
        public int level() {
            return ClusterLevel.SAFE_DEFAULTS;
        }

        @Override
        public Security change(Security before) {
            return before.withAllEnabled();
        }
    }

    record Rotate(Authority authority) implements TrustCommand {
        @Override
        public int level() {
            return SealingKey.isSealed(authority.privateKey()) ? ClusterLevel.SAFE_DEFAULTS : 0;
        }

        @Override
        public Security change(Security before) {
            return before.with(authority);
        }

        @Override
        public String described() {
            return "rotate to " + authority;
        }
    }

    /** A machine is given a certificate. */
    record Certified(String digest, Security.Issued issued) implements TrustCommand {
        @Override
        public Security change(Security before) {
            return before.certified(digest, issued);
        }
    }

    private static String described(Grant grant) {
        return (grant.role().word() + " " + grant.name() + " " + String.join(",", grant.projects()))
                        .strip()
                + grant.ordersOf().map(project -> " with the orders of " + project).orElse("")
                + (grant.runsBackups() ? " for backups" : "");
    }
}
