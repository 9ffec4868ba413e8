package io.mirach.server.metadata;

import io.mirach.model.Audience;
import io.mirach.model.ClusterImage;
import io.mirach.model.Export;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Trust;
import io.mirach.server.metadata.trust.Security;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Ends all that rested on a right which a change took away: attachments, orders to offer a volume,
 * places in an audience, and codes. So the next owner of a name inherits nothing. It compares two
 * states, and knows no commands. Pure.
 */
final class Lapses {
    private record Credential(String digest, Grant grant) {}

    private final ClusterImage before;
    private final ClusterImage after;
    private final Trust trustBefore;
    private final Security security;
    private final Map<String, Credential> had;
    private final Map<String, Credential> has;

    private Lapses(MetaState from, MetaState to) {
        this.before = from.image().orElseThrow();
        this.after = to.image().orElseThrow();
        this.trustBefore = from.security().orElseThrow().trust();
        this.security = to.security().orElseThrow();
        this.had = byName(trustBefore);
        this.has = byName(security.trust());
    }

    /** Empty for most changes, at a cost that does not grow with volumes or keys. */
    private static Optional<Lapses> between(MetaState from, MetaState to) {
        if (from.security().isEmpty()) {
            return Optional.empty();
        }
        ClusterImage before = from.image().orElseThrow();
        ClusterImage after = to.image().orElseThrow();
        boolean same =
                from.security().get().trust().version()
                                == to.security().orElseThrow().trust().version()
                        && before.projects().equals(after.projects())
                        && after.volumes().changedSince(before.volumes()).stream()
                                .noneMatch(id -> hasMoved(id, before, after));
        return same ? Optional.empty() : Optional.of(new Lapses(from, to));
    }

    private static boolean hasMoved(VolumeId id, ClusterImage before, ClusterImage after) {
        return before.volumes().containsKey(id)
                && after.volumes().containsKey(id)
                && !before.volumes().get(id).project().equals(after.volumes().get(id).project());
    }

    /**
     * The same transition, in which all that has lapsed ends too.
     *
     * @param forGood whether the keys that it has removed are never trusted again
     */
    static MetaTransition ended(MetaState from, MetaTransition done, boolean forGood) {
        return between(from, done.next()).map(lapses -> lapses.end(done, forGood)).orElse(done);
    }

    private MetaTransition end(MetaTransition done, boolean forGood) {
        Security left = forGood ? security.withRevokedKeysOf(trustBefore) : security;
        for (TrustCommand revocation : revocationsOfCodes()) {
            left = revocation.change(left);
        }
        MetaState next =
                Evictions.applied(
                        done.next().with(left), used().map(this::remainder), before.version() + 1);
        return new MetaTransition(next, MetaReply.ok(next.version(), done.reply().id()));
    }

    private Stream<VolumeAccess> used() {
        return after.access().values().stream()
                .filter(access -> before.volumes().containsKey(access.volume()));
    }

    /** Also when a project is made: a lower level may have left codes of its predecessor. */
    private List<TrustCommand.Revoke> revocationsOfCodes() {
        Predicate<String> cameOrWent =
                project -> before.hasProject(project) != after.hasProject(project);
        return security.invitations().entrySet().stream()
                .filter(code -> code.getValue().grant().namedProjects().anyMatch(cameOrWent))
                .map(code -> new TrustCommand.Revoke(Security.BY_ID, Trust.idOf(code.getKey())))
                .toList();
    }

    private VolumeAccess remainder(VolumeAccess access) {
        String project = after.volumes().get(access.volume()).project();
        VolumeAccess left =
                access.withoutHosts(order -> !order.tenant().orElse(project).equals(project));
        for (String holder : access.gateways()) {
            if (loses(access, holder)) {
                left = Evictions.without(left, holder, "").withoutTraceOf(holder);
            }
            if (losesRight(access, holder)) {
                left = left.withoutPathsAt(holder);
            } else if (hasReplacedKey(nameOf(holder))) {
                // Its orders stand, but the epochs were the old key's.
                left =
                        Migrations.endedBy(
                                left.releasing(held -> held.gateway().equals(holder), ""),
                                List.of(holder));
            }
        }
        for (Export export : left.exports()) {
            left = left.withExport(export.to(audienceLeft(export)));
        }
        return left;
    }

    private boolean loses(VolumeAccess access, String holder) {
        String to = after.volumes().get(access.volume()).project();
        return access.exportAt(holder).filter(order -> hasLapsed(order, to)).isPresent()
                || losesRight(access, holder);
    }

    private boolean losesRight(VolumeAccess access, String holder) {
        String from = before.volumes().get(access.volume()).project();
        String to = after.volumes().get(access.volume()).project();
        Credential old = had.get(nameOf(holder));
        Credential now = has.get(nameOf(holder));
        if (now == null) {
            return old != null;
        }
        if (now.grant().excludes(to)) {
            return true;
        }
        if (now.grant().covers(to)) {
            return false;
        }
        // A new key with other projects is another gateway. But gateways get their first keys
        // while a cluster is being closed, and go on.
        if (old == null) {
            return trustBefore.closed() && !now.grant().projects().isEmpty();
        }
        return old.grant().covers(from)
                || (hasReplacedKey(nameOf(holder))
                        && !now.grant().isForOrdersOf(to)
                        && !projectsOf(old).equals(projectsOf(now)));
    }

    private static Set<String> projectsOf(Credential gateway) {
        Grant grant = gateway.grant();
        return grant.ordersOf().map(Set::of).orElseGet(() -> Set.copyOf(grant.projects()));
    }

    private boolean hasReplacedKey(String name) {
        return had.containsKey(name)
                && has.containsKey(name)
                && !had.get(name).digest().equals(has.get(name).digest());
    }

    private boolean hasLapsed(Export order, String project) {
        return !order.tenant().orElse(project).equals(project)
                || (order.audience().isPresent() && audienceLeft(order).isEmpty());
    }

    /** Empty if there was none, or nobody is left of it. */
    private Optional<Audience> audienceLeft(Export order) {
        Optional<String> owner = order.audience().flatMap(Audience::owner);
        List<String> clients =
                order.audience().stream()
                        .flatMap(audience -> audience.clients().stream())
                        .filter(client -> isKept(nameOf(Role.CLIENT, client)))
                        .toList();
        return owner.isEmpty() && clients.isEmpty()
                ? Optional.empty()
                : Optional.of(new Audience(owner, clients));
    }

    private boolean isKept(String name) {
        return had.containsKey(name) && has.containsKey(name);
    }

    /** A user holds volumes under the id of a token: see {@link Caller#holder}. */
    private static String nameOf(String holder) {
        int at = holder.lastIndexOf('@');
        return at < 0 ? nameOf(Role.GATEWAY, holder) : holder.substring(at);
    }

    private static String nameOf(Role role, String machine) {
        return role.kind() + " " + machine;
    }

    private static Map<String, Credential> byName(Trust trust) {
        Map<String, Credential> named = new HashMap<>();
        // Sorted, so that all replicas agree even if two tokens have one id.
        new TreeMap<>(trust.grants())
                .forEach(
                        (digest, grant) ->
                                named.put(
                                        grant.role().isUser()
                                                ? Caller.holder("", digest)
                                                : nameOf(grant.role(), grant.name()),
                                        new Credential(digest, grant)));
        return named;
    }
}
