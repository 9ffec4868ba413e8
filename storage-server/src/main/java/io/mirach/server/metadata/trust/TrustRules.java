package io.mirach.server.metadata.trust;

import io.mirach.model.Audience;
import io.mirach.model.ClusterImage;
import io.mirach.model.Export;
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

/** What the trust allows. Each rule refuses with a MirachException. Pure. */
public final class TrustRules {
    private TrustRules() {}

    /** A gateway may have other projects by now. */
    public static Caller asOfNow(Caller sender, Trust trust) {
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

    /** {@code Confinement} sees to it that a tenant's volume is of its project. */
    public static void requireGateway(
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
                                    + " is restricted to project "
                                    + grant.get().ordersOf().orElseThrow()
                                    + ", and volume "
                                    + volume.get().name()
                                    + " is in "
                                    + volume.get().project())
                    .withRemedy("name another gateway of 'mirach gateway ls'");
        }
    }

    public static void requireOwnProject(Caller caller, String project) {
        if (!caller.may(Permission.GRANT) && !caller.tenant().equals(Optional.of(project))) {
            throw new MirachException(
                    ErrorCode.FORBIDDEN,
                    caller.described() + " may not enrol gateways for project " + project);
        }
    }

    /** A login by single sign-on must leave nothing behind that gets past the provider. */
    public static void requireNoSso(Caller caller) {
        if (caller.name().startsWith(Grant.SSO_PREFIX)) {
            throw new MirachException(
                            ErrorCode.FORBIDDEN,
                            "a login by single sign-on may not create credentials, or change how"
                                    + " callers authenticate")
                    .withRemedy("do this as root on a node");
        }
    }

    /** Fails with CONFLICT if a group would get the next project of that name. */
    public static void requireNoSsoRule(Security security, String project) {
        if (security.sso()
                .filter(sso -> sso.settings().namedProjects().contains(project))
                .isPresent()) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "single sign-on gives a group access to project " + project)
                    .withRemedy("repeat 'mirach sso set' without that group");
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

    public static void requireAudience(Export export, Trust trust) {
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

    public static void requireProject(String project, ClusterImage image) {
        if (!image.hasProject(project)) {
            throw new MirachException(
                    ErrorCode.NO_SUCH_PROJECT, "there is no project '" + project + "'");
        }
    }

    /** Fails with CONFLICT if a key or token would get the next project of that name. */
    public static void requireNoMembers(Security security, String project) {
        Optional<Grant> member =
                security.allGrants().entrySet().stream()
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

    public static void requireNoRevokedKey(Security security) {
        if (security.revoked().keySet().stream().anyMatch(security.trust().grants()::containsKey)) {
            throw new MirachException(
                            ErrorCode.FORBIDDEN, "this key was revoked, and is never trusted again")
                    .withRemedy("delete the key and its certificate, and repeat the command");
        }
    }
}
