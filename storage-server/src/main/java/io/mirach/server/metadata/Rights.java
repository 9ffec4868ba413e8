package io.mirach.server.metadata;

import io.mirach.model.Audience;
import io.mirach.model.ClusterImage;
import io.mirach.model.Export;
import io.mirach.model.ShellWord;
import io.mirach.model.Volume;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Permission;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Trust;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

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
                requireProjects(
                        security.invitation(use.secretDigest(), use.digest(), use.nowMs()).grant(),
                        image);
                requireOwnId(security, use.digest());
                done = change.apply(state, image);
            } else {
                done = ordered(asOfNow(sender, security.trust()), change, state, image);
            }
            if (change instanceof TrustCommand) {
                requireNoRevokedKey(done.next().security().orElseThrow());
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
            requireAllowed(caller, part, state.security().orElseThrow().trust(), image);
        }
        CommandParts.of(change, Grant.class).forEach(grant -> requireProjects(grant, image));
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

    /** A gateway may have other projects by now. */
    private static Caller asOfNow(Caller sender, Trust trust) {
        if (sender.role() == Role.LOCAL || (sender.role() == Role.ANYONE && !trust.closed())) {
            return sender;
        }
        return Optional.ofNullable(trust.grants().get(sender.digest()))
                .filter(grant -> grant.role() == sender.role())
                // A platform may have enrolled the same key under another name.
                .filter(grant -> grant.role() != Role.GATEWAY || grant.name().equals(sender.name()))
                .map(grant -> Caller.of(sender.digest(), grant, sender.address()))
                .orElseThrow(
                        () ->
                                new MirachException(
                                        ErrorCode.UNAUTHENTICATED,
                                        sender.described() + " has lost access meanwhile"));
    }

    private static void requireAllowed(
            Caller caller, MetaCommand command, Trust trust, ClusterImage image) {
        if (command instanceof AccessCommand.Attach attach) {
            image.volumes()
                    .find(attach.volume())
                    .ifPresent(volume -> requireAttach(caller, image, volume, attach));
        } else if (command instanceof AccessCommand.SetExport order) {
            requireGateway(
                    caller,
                    order.export().gateway(),
                    image.volumes().find(order.export().volume()),
                    trust);
            requireAudience(order.export(), trust);
        } else if (command instanceof HostCommand.Order order) {
            Optional<Volume> volume = image.volumes().find(order.volume());
            order.gateways().forEach(gateway -> requireGateway(caller, gateway, volume, trust));
        } else if (command instanceof TrustCommand.Enrol enrolment) {
            requireOwnProject(caller, enrolment.project());
            requireProject(enrolment.project(), image);
        } else if (command instanceof NodeCommand.RemoveGateway removal) {
            requireRemovable(caller, removal.name(), trust);
        } else if (command instanceof NodeCommand.EvictGateway removal) {
            requireRemovable(caller, removal.name(), trust);
        } else if (command instanceof VolumeCommand.RemoveProject removal) {
            requireNoMembers(trust, removal.name());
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
                                    + " has no order to offer volume "
                                    + volume.name()
                                    + " like that")
                    .withRemedy(
                            "mirach attach "
                                    + volume.name()
                                    + " --gateway "
                                    + ShellWord.of(attach.gateway()));
        }
    }

    /** {@link Confinement} sees to it that a tenant's volume is of its project. */
    private static void requireGateway(
            Caller caller, String gateway, Optional<Volume> volume, Trust trust) {
        Optional<Grant> grant = trust.ofGateway(gateway);
        if (caller.role().isTenant()) {
            if (grant.filter(its -> its.serves(caller.tenant().orElseThrow())).isEmpty()) {
                throw new MirachException(
                        ErrorCode.NO_SUCH_GATEWAY,
                        "no gateway of this project is named '" + gateway + "'");
            }
        } else if (volume.isPresent()
                && grant.filter(its -> its.excludes(volume.get().project())).isPresent()) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "gateway "
                                    + gateway
                                    + " takes only the orders of project "
                                    + grant.get().ordersOf().orElseThrow()
                                    + ", and volume "
                                    + volume.get().name()
                                    + " is in "
                                    + volume.get().project())
                    .withRemedy("name another gateway of 'mirach gateway ls'");
        }
    }

    private static void requireOwnProject(Caller caller, String project) {
        if (!caller.may(Permission.GRANT) && !caller.tenant().equals(Optional.of(project))) {
            throw new MirachException(
                    ErrorCode.FORBIDDEN,
                    caller.described() + " may not enrol gateways for project " + project);
        }
    }

    /** Fails with NO_SUCH_GATEWAY for a tenant, unless the gateway is for its orders alone. */
    public static void requireRemovable(Caller caller, String gateway, Trust trust) {
        if (caller.role().isTenant()
                && trust.ofGateway(gateway)
                        .filter(grant -> grant.isForOrdersOf(caller.tenant().orElseThrow()))
                        .isEmpty()) {
            throw new MirachException(
                    ErrorCode.NO_SUCH_GATEWAY,
                    "no gateway named '" + gateway + "' is enrolled for this project");
        }
    }

    private static void requireAudience(Export export, Trust trust) {
        for (String client : export.audience().map(Audience::clients).orElse(List.of())) {
            if (trust.keyOf(Role.CLIENT, client).isEmpty()) {
                throw new MirachException(
                        ErrorCode.NO_SUCH_ACCESS, "no client is named '" + client + "'");
            }
        }
    }

    /** Fails with NO_SUCH_PROJECT unless all projects of a grant exist. */
    public static void requireProjects(Grant grant, ClusterImage image) {
        grant.namedProjects().forEach(project -> requireProject(project, image));
    }

    private static void requireProject(String project, ClusterImage image) {
        if (!image.hasProject(project)) {
            throw new MirachException(
                    ErrorCode.NO_SUCH_PROJECT, "there is no project '" + project + "'");
        }
    }

    /** Fails with CONFLICT if a key or token would get the next project of that name. */
    public static void requireNoMembers(Trust trust, String project) {
        Optional<Grant> member =
                trust.grants().entrySet().stream()
                        .filter(each -> each.getValue().namedProjects().anyMatch(project::equals))
                        .min(Map.Entry.comparingByKey())
                        .map(Map.Entry::getValue);
        if (member.isPresent()) {
            Grant grant = member.get();
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            grant.role().word()
                                    + " "
                                    + grant.name()
                                    + " has access to project "
                                    + project)
                    .withRemedy("mirach access revoke " + grant.role().kind() + " " + grant.name());
        }
    }

    /**
     * Fails with CONFLICT if another key, token or code has the id of this digest. Attachments and
     * revocations go by ids, and the user of a code chooses the digest.
     */
    public static void requireOwnId(Security security, String digest) {
        String id = Trust.idOf(digest);
        if (!security.trust().grants().containsKey(digest)
                && Stream.concat(
                                security.trust().grants().keySet().stream(),
                                security.invitations().keySet().stream())
                        .anyMatch(other -> Trust.idOf(other).equals(id))) {
            throw new MirachException(
                            ErrorCode.CONFLICT, "another key, token or code has the id " + id)
                    .withRemedy("use the code with a new key or token");
        }
    }

    private static void requireNoRevokedKey(Security security) {
        if (security.revoked().keySet().stream().anyMatch(security.trust().grants()::containsKey)) {
            throw new MirachException(
                            ErrorCode.FORBIDDEN, "this key was revoked, and is never trusted again")
                    .withRemedy("delete the key and its certificate, and repeat the command");
        }
    }
}
