package io.mirach.server.metadata;

import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.Epoch;
import io.mirach.model.Export;
import io.mirach.model.Gateway;
import io.mirach.model.HostOrder;
import io.mirach.model.Migration;
import io.mirach.model.NvmeAddress;
import io.mirach.model.ShellWord;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * Changes of host orders. Pure. Conflicts are judged between orders, which never expire. So an
 * attachment for a host has nobody in its way but that host's previous one.
 */
final class HostChanges {
    private static final int MAX_HOSTS = 256;

    private HostChanges() {}

    static MetaTransition order(
            MetaState state,
            ClusterImage image,
            HostCommand.Order command,
            Optional<StoredHostSecrets> secrets,
            boolean migrates) {
        Volume volume = image.volumes().get(command.volume());
        if (volume == null || !volume.exists()) {
            return VolumeChanges.noSuchVolume(state, command.volume());
        }
        VolumeAccess known = image.accessTo(volume.id());
        VolumeAccess before = migrates ? Migrations.madeExclusive(known) : known;
        Optional<Migration> migration =
                Migrations.ofHost(before, command, migrates, state.counters().nextAdmission());
        Predicate<HostOrder> rival =
                other ->
                        other.host().equals(command.host())
                                ? other.mode() != command.mode()
                                : !other.mode().goesWith(command.mode()) && migration.isEmpty();
        List<Attachment> inTheWay =
                before.held()
                        .filter(a -> a.nqn().isEmpty() && !a.mode().goesWith(command.mode()))
                        .toList();
        VolumeAccess cleared =
                AttachmentChanges.revoked(
                        ReservationChanges.clearedBy(
                                command.force(), command.mode(), before.withoutHosts(rival)),
                        inTheWay,
                        command.force()
                                ? "host " + command.host() + " took it over by force"
                                : "it was not renewed in time, and host "
                                        + command.host()
                                        + " got it");
        Predicate<Export> offered = export -> !export.mode().goesWith(command.mode());
        Optional<MetaTransition> refusal =
                refusalOfGateways(state, image, command)
                        .or(() -> inUse(state, volume, before, rival, command.force()))
                        .or(
                                () ->
                                        command.mode() == Attachment.Mode.READ_WRITE
                                                ? ReservationChanges.inUse(
                                                        state,
                                                        volume,
                                                        cleared,
                                                        command.mode(),
                                                        command.force())
                                                : Optional.empty())
                        .or(
                                () ->
                                        AttachmentChanges.inUse(
                                                state,
                                                volume,
                                                inTheWay,
                                                command.force(),
                                                command.expired()))
                        .or(
                                () ->
                                        ExportChanges.inUse(
                                                state, volume, cleared, offered, command.force()));
        if (refusal.isPresent()) {
            return refusal.get();
        }
        VolumeAccess after =
                cleared.withoutExports(offered)
                        .withHost(ordered(command, cleared.orderOf(command.host()), state))
                        .withMigration(migration.or(cleared::migration));
        if (after.hosts().size() > MAX_HOSTS) {
            return MetaTransition.refuse(
                    state,
                    ErrorCode.CONFLICT,
                    "volume " + volume.name() + " has " + MAX_HOSTS + " hosts already",
                    "mirach attachment ls");
        }
        // A request weakens nothing by leaving a secret out, even if it replaces the order.
        Optional<StoredHostSecrets> had =
                before.orderOf(command.host()).map(old -> state.hostSecrets().get(old.subsystem()));
        return had.filter(old -> secrets.map(old::includes).orElse(true))
                .or(() -> secrets)
                .map(next -> withSecrets(state, image, after, command.host(), next))
                .orElseGet(() -> changed(state, image, after));
    }

    private static MetaTransition withSecrets(
            MetaState state,
            ClusterImage image,
            VolumeAccess access,
            String host,
            StoredHostSecrets secrets) {
        HostOrder order = access.orderOf(host).orElseThrow();
        if (secrets.equals(state.hostSecrets().get(order.subsystem()))) {
            return changed(state, image, access);
        }
        // The fence stops former connections even at a gateway that does not hear of this change.
        return changed(
                state.withHostSecrets(state.hostSecrets().plus(order.subsystem(), secrets)),
                image,
                access.withHost(order.withSecrets(state.counters().nextAdmission()))
                        .releasing(held -> held.isFor(host), ""));
    }

    /** Secrets end with their order, whichever command has ended that. */
    static MetaTransition withoutUnusedSecrets(ClusterImage before, MetaTransition done) {
        MetaState next = done.next();
        if (next.hostSecrets().isEmpty()) {
            return done;
        }
        ClusterImage after = next.image().orElseThrow();
        Set<UUID> ended = new HashSet<>();
        for (VolumeId volume : after.volumesChangedSince(before)) {
            before.accessTo(volume).hosts().forEach(order -> ended.add(order.subsystem()));
            after.accessTo(volume).hosts().forEach(order -> ended.remove(order.subsystem()));
        }
        return ended.isEmpty()
                ? done
                : new MetaTransition(
                        next.withHostSecrets(next.hostSecrets().minusAll(ended)), done.reply());
    }

    private static Optional<MetaTransition> refusalOfGateways(
            MetaState state, ClusterImage image, HostCommand.Order command) {
        for (String name : command.gateways()) {
            Gateway gateway = image.gateways().get(name);
            if (gateway == null) {
                return Optional.of(
                        MetaTransition.refuse(
                                state,
                                ErrorCode.NO_SUCH_GATEWAY,
                                "no gateway is named '" + name + "'",
                                "mirach gateway ls"));
            }
            if (gateway.nvmeUrisFor(command.addresses()).isEmpty()) {
                boolean none = gateway.nvmeUris().isEmpty();
                return Optional.of(
                        MetaTransition.refuse(
                                state,
                                ErrorCode.CONFLICT,
                                "gateway "
                                        + name
                                        + " serves NVMe/TCP "
                                        + (none ? "nowhere" : "only to other hosts"),
                                none
                                        ? "add nvme://127.0.0.1:"
                                                + NvmeAddress.DEFAULT_PORT
                                                + " under 'listen' in its configuration"
                                        : "name the host's IP addresses in the mapping"));
            }
        }
        return Optional.empty();
    }

    private static HostOrder ordered(
            HostCommand.Order command, Optional<HostOrder> previous, MetaState state) {
        // A gateway that stays keeps its kind of controller ids: the host may be connected there.
        List<HostOrder.Path> kept =
                previous.stream()
                        .flatMap(order -> order.paths().stream())
                        .filter(path -> command.gateways().contains(path.gateway()))
                        .toList();
        boolean even = kept.stream().anyMatch(path -> !path.even());
        List<HostOrder.Path> paths = new ArrayList<>();
        for (String gateway : command.gateways()) {
            Optional<HostOrder.Path> same = previous.flatMap(order -> order.pathAt(gateway));
            paths.add(same.orElse(new HostOrder.Path(gateway, even)));
            even ^= same.isEmpty();
        }
        // The counter makes it another subsystem also if the same entry comes again.
        UUID fresh =
                new UUID(
                        command.random().getMostSignificantBits(),
                        command.random().getLeastSignificantBits()
                                ^ state.counters().nextAdmission());
        return new HostOrder(
                command.volume(),
                command.host(),
                command.mode(),
                previous.map(HostOrder::subsystem).orElse(fresh),
                paths,
                command.addresses(),
                previous.flatMap(HostOrder::tenant),
                previous.flatMap(HostOrder::secretsVersion));
    }

    static MetaTransition withdraw(
            MetaState state, ClusterImage image, HostCommand.Withdraw command) {
        return changed(
                state,
                image,
                image.accessTo(command.volume())
                        .withoutHosts(order -> order.host().equals(command.host())));
    }

    private static MetaTransition changed(MetaState state, ClusterImage image, VolumeAccess after) {
        VolumeAccess before = image.accessTo(after.volume());
        if (after.equals(before)) {
            return MetaTransition.unchanged(state);
        }
        return after.attachments().equals(before.attachments())
                ? MetaTransition.to(
                        state, ImageEdit.put(image, after), state.counters().afterAdmission(), 0)
                : AttachmentChanges.toAdmit(state, image, after);
    }

    static MetaTransition takeOver(
            MetaState state, ClusterImage image, HostCommand.TakeOver command) {
        VolumeAccess before = image.accessTo(command.volume());
        Optional<HostOrder> order =
                before.hostsAt(command.gateway())
                        .filter(each -> each.subsystem().equals(command.subsystem()))
                        .findFirst();
        if (order.isEmpty()) {
            return MetaTransition.refuse(
                    state,
                    ErrorCode.NOT_ATTACHED,
                    "gateway " + command.gateway() + " has no such host mapping");
        }
        String nqn = order.get().host();
        if (!before.heldFor(nqn).map(Attachment::epoch).equals(command.replaces())) {
            return MetaTransition.refuse(
                    state, ErrorCode.CONFLICT, "the host's attachment has changed meanwhile");
        }
        Volume volume = image.volumes().get(command.volume());
        Attachment pending =
                new Attachment(
                        volume.id(),
                        new Epoch(state.counters().nextEpoch()),
                        order.get().mode(),
                        command.gateway(),
                        command.host(),
                        command.ownerProofSha256(),
                        Attachment.State.PENDING,
                        command.grantedAtMs(),
                        "",
                        Optional.of(nqn));
        return AttachmentChanges.notReady(state, volume)
                .orElseGet(
                        () ->
                                AttachmentChanges.granted(
                                        state,
                                        image,
                                        before.releasing(a -> a.isFor(nqn), ""),
                                        pending));
    }

    /** The orders that an attachment or export of that mode cannot stand beside. */
    static Predicate<HostOrder> against(Attachment.Mode mode) {
        return order -> !order.mode().goesWith(mode);
    }

    /** VOLUME_IN_USE if an order is in the way, unless by force. */
    static Optional<MetaTransition> inUse(
            MetaState state,
            Volume volume,
            VolumeAccess access,
            Predicate<HostOrder> inTheWay,
            boolean force) {
        return access.hosts().stream()
                .filter(order -> !force && inTheWay.test(order))
                .findFirst()
                .map(
                        order ->
                                MetaTransition.refuse(
                                        state,
                                        ErrorCode.VOLUME_IN_USE,
                                        "volume "
                                                + volume.name()
                                                + " is mapped "
                                                + AttachmentChanges.wording(order.mode())
                                                + " for host "
                                                + order.host(),
                                        "run 'mirach unmap "
                                                + volume.name()
                                                + "' there, or fence it with 'mirach detach "
                                                + volume.name()
                                                + " --host "
                                                + ShellWord.of(order.host())
                                                + "'"));
    }
}
