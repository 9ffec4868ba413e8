package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.ShellWord;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Trust;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.metadata.trust.Security;
import io.mirach.server.metadata.trust.TrustRules;
import java.util.Optional;

/**
 * Judges a {@link CheckedOrder} by the state that it is applied to. A credential's role never
 * changes, so its permission for the request was settled before the log. All else may have changed
 * since. Pure.
 */
public final class Rights {
    private Rights() {}

    /** What the change makes of the state, or a refusal if the sender has no right to it. */
    static MetaTransition apply(
            Caller sender, MetaCommand change, MetaState state, ClusterImage image) {
        if (state.security().isEmpty()) {
            return change.apply(state, image);
        }
        Security security = state.security().get();
        try {
            MetaTransition done;
            if (change instanceof TrustCommand.Redeem use) {
                // A code is its own proof. One from a lower level may have outlived its project.
                TrustRules.requireProjects(
                        security.invitation(use.secretDigest(), use.digest(), use.nowMs()).grant(),
                        image);
                TrustRules.requireOwnId(security, use.digest());
                done = change.apply(state, image);
            } else if (change instanceof TrustCommand.SsoLogin) {
                // The leader has checked the provider's proof. The caller has no token yet.
                done = change.apply(state, image);
            } else {
                done = ordered(TrustRules.asOfNow(sender, security.trust()), change, state, image);
            }
            if (change instanceof TrustCommand) {
                TrustRules.requireNoRevokedKey(done.next().security().orElseThrow());
            }
            // A platform removes gateways that may come back, and could fill the list of revoked
            // keys.
            return Lapses.ended(state, done, !sender.role().isTenant());
        } catch (MirachException e) {
            return MetaTransition.refuse(state, e.code(), e.getMessage(), e.remedy());
        }
    }

    private static MetaTransition ordered(
            Caller caller, MetaCommand change, MetaState state, ClusterImage image) {
        for (MetaCommand part : CommandParts.of(change, MetaCommand.class)) {
            requireAllowed(caller, part, state.security().orElseThrow(), image);
        }
        CommandParts.of(change, Grant.class)
                .forEach(grant -> TrustRules.requireProjects(grant, image));
        if (!caller.role().isTenant()) {
            return change.apply(state, image);
        }
        MetaTransition done = Confinement.apply(caller, change, state, image);
        if (CommandParts.of(change, NodeCommand.class).isEmpty()) {
            return done;
        }
        // A gateway's removal takes the codes for its name along, but those are an administrator's.
        Security left =
                done.next()
                        .security()
                        .orElseThrow()
                        .withOpenCodesOf(state.security().orElseThrow());
        return new MetaTransition(done.next().with(left), done.reply());
    }

    private static void requireAllowed(
            Caller caller, MetaCommand command, Security security, ClusterImage image) {
        Trust trust = security.trust();
        // The exceptions only take access away. A new kind of credential is refused by default.
        if (command instanceof TrustCommand
                && !(command instanceof TrustCommand.Revoke)
                && !command.equals(new TrustCommand.SetClosed(true))) {
            TrustRules.requireNoSso(caller);
        }
        if (command instanceof AccessCommand.Attach attach) {
            image.volumes()
                    .find(attach.volume())
                    .ifPresent(volume -> requireAttach(caller, image, volume, attach));
        } else if (command instanceof KeyCommand.ReleaseDataKey release) {
            requireDataKey(caller, image, release.volume());
        } else if (command instanceof AccessCommand.SetExport order) {
            TrustRules.requireGateway(
                    caller,
                    order.export().gateway(),
                    image.volumes().find(order.export().volume()),
                    trust);
            TrustRules.requireAudience(order.export(), trust);
        } else if (command instanceof HostCommand.Order order) {
            Optional<Volume> volume = image.volumes().find(order.volume());
            order.gateways()
                    .forEach(gateway -> TrustRules.requireGateway(caller, gateway, volume, trust));
        } else if (command instanceof TrustCommand.Enrol enrolment) {
            TrustRules.requireOwnProject(caller, enrolment.project());
            TrustRules.requireProject(enrolment.project(), image);
        } else if (command instanceof NodeCommand.RemoveGateway removal) {
            TrustRules.requireRemovable(caller, removal.name(), trust);
        } else if (command instanceof NodeCommand.EvictGateway removal) {
            TrustRules.requireRemovable(caller, removal.name(), trust);
        } else if (command instanceof VolumeCommand.RemoveProject removal) {
            TrustRules.requireNoSsoRule(security, removal.name());
            TrustRules.requireNoMembers(security, removal.name());
        } else if (command instanceof TrustCommand.SetSso set) {
            set.sso()
                    .settings()
                    .namedProjects()
                    .forEach(project -> TrustRules.requireProject(project, image));
        }
    }

    /** Fails unless the caller may attach like that. A volume that it must not see is not there. */
    public static void requireAttach(
            Caller caller, ClusterImage image, Volume volume, AccessCommand.Attach attach) {
        if (!caller.sees(image, volume)) {
            throw Confinement.noSuchVolume(volume.id());
        }
        // An order has done what force or a migration would.
        boolean ordered =
                !attach.force()
                        && attach.migrationWindowMs() == 0
                        && image.accessTo(volume.id())
                                .exportAt(attach.gateway())
                                .filter(order -> order.mode() == attach.mode())
                                .isPresent();
        if (!ordered && !caller.isFreeToUse(volume)) {
            throw new MirachException(
                            ErrorCode.FORBIDDEN,
                            caller.described()
                                    + " is not assigned to export volume "
                                    + volume.name()
                                    + " like that")
                    .withRemedy(
                            "mirach attach "
                                    + volume.name()
                                    + " --gateway "
                                    + ShellWord.of(attach.gateway()));
        }
    }

    /** Fails unless the caller may attach the volume or read its snapshots. */
    public static Volume requireDataKey(Caller caller, ClusterImage image, VolumeId id) {
        Volume volume =
                image.volumes()
                        .find(id)
                        .filter(found -> caller.sees(image, found))
                        .orElseThrow(() -> Confinement.noSuchVolume(id));
        boolean isPath =
                caller.role() == Role.GATEWAY
                        && image.accessTo(id).hostsAt(caller.name()).findAny().isPresent();
        if (!isPath && !caller.mayRead(image, volume)) {
            throw new MirachException(
                    ErrorCode.FORBIDDEN,
                    caller.described() + " is not assigned to serve volume " + volume.name());
        }
        return volume;
    }
}
