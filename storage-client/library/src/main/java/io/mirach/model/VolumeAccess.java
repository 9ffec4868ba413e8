package io.mirach.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Who may use a volume, and who has the order to offer it. Changes as a whole; one change is on its
 * way to the placement groups at a time, and a later one takes its place.
 *
 * @param admissionVersion names the set of epochs that are {@link Attachment#held}: what every
 *     placement group of the volume is to admit; grows over the life of the cluster
 * @param admitted whether every placement group has that set
 * @param attachments by ascending epoch; at most one held by each gateway for itself, and one for
 *     each host
 * @param exports by gateway, at most one each
 * @param taken the last few that were taken from their holders and are admitted nowhere any more,
 *     the oldest first: so that the holders learn why
 * @param hosts by host, at most one each
 * @param reservations empty until a host registers; they outlast host orders
 */
public record VolumeAccess(
        VolumeId volume,
        long admissionVersion,
        boolean admitted,
        List<Attachment> attachments,
        List<Export> exports,
        Optional<Migration> migration,
        List<Attachment> taken,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) @JsonSetter(nulls = Nulls.AS_EMPTY)
                List<HostOrder> hosts,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<ReservationState> reservations) {
    private static final int TAKEN_KEPT = 4;

    public VolumeAccess {
        Objects.requireNonNull(volume, "volume");
        Objects.requireNonNull(migration, "migration");
        attachments = attachments.stream().sorted(Comparator.comparing(Attachment::epoch)).toList();
        taken = List.copyOf(taken);
        exports = exports.stream().sorted(Comparator.comparing(Export::gateway)).toList();
        hosts = hosts.stream().sorted(Comparator.comparing(HostOrder::host)).toList();
    }

    /** Nobody uses the volume. */
    public static VolumeAccess none(VolumeId volume) {
        return new VolumeAccess(
                volume,
                0,
                true,
                List.of(),
                List.of(),
                Optional.empty(),
                List.of(),
                List.of(),
                Optional.empty());
    }

    /** Whether nothing needs to be remembered. */
    public boolean unused() {
        return admitted
                && attachments.isEmpty()
                && exports.isEmpty()
                && hosts.isEmpty()
                && reservations.isEmpty()
                && migration.isEmpty()
                && taken.isEmpty();
    }

    /** The attachments that are a right, or become one. */
    public Stream<Attachment> held() {
        return attachments.stream().filter(Attachment::held);
    }

    /** Those that hold the volume, have the order to offer it, or are to learn why it was taken. */
    public Set<String> gateways() {
        return Stream.concat(
                        Stream.concat(attachments.stream(), taken.stream())
                                .map(Attachment::gateway),
                        Stream.concat(
                                exports.stream().map(Export::gateway),
                                hosts.stream().flatMap(order -> order.gateways().stream())))
                .collect(Collectors.toSet());
    }

    /** Its own; not those that it holds for hosts. */
    public Optional<Attachment> heldBy(String gateway) {
        return held().filter(a -> a.isOf(gateway)).findFirst();
    }

    /** At whichever gateway. */
    public Optional<Attachment> heldFor(String host) {
        return held().filter(a -> a.isFor(host)).findFirst();
    }

    public Optional<HostOrder> orderOf(String host) {
        return hosts.stream().filter(order -> order.host().equals(host)).findFirst();
    }

    public Stream<HostOrder> hostsAt(String gateway) {
        return hosts.stream().filter(order -> order.pathAt(gateway).isPresent());
    }

    public Optional<Attachment> attachment(Epoch epoch) {
        return attachments.stream().filter(a -> a.epoch().equals(epoch)).findFirst();
    }

    /** Why an attachment was taken from its holder; empty if it was not, or too long ago. */
    public Optional<String> takenBecause(Epoch epoch) {
        return Stream.concat(attachments.stream(), taken.stream())
                .filter(a -> a.epoch().equals(epoch))
                .map(Attachment::revokedBecause)
                .filter(why -> !why.isEmpty())
                .findFirst();
    }

    public Optional<Export> exportAt(String gateway) {
        return exports.stream().filter(e -> e.gateway().equals(gateway)).findFirst();
    }

    /** Whether these two gateways are the sides of a live migration. */
    public boolean migratesBetween(String one, String other) {
        return migration.filter(m -> m.joins(one, other)).isPresent();
    }

    /** The live migration, if it is one between hosts. From level 7 on. */
    public Optional<Migration> migrationOfHosts() {
        return migration.filter(m -> orderOf(m.from()).isPresent() && orderOf(m.to()).isPresent());
    }

    /** Whether that attachment's first write is to fence the source of a live migration. */
    public boolean isDestination(Attachment attachment) {
        String user = attachment.nqn().orElse(attachment.gateway());
        return migration.filter(m -> m.to().equals(user)).isPresent();
    }

    public VolumeAccess withAttachments(List<Attachment> changed) {
        return new VolumeAccess(
                volume,
                admissionVersion,
                admitted,
                changed,
                exports,
                migration,
                taken,
                hosts,
                reservations);
    }

    /** With the attachments of which it holds on their way out, for that reason. */
    public VolumeAccess releasing(Predicate<Attachment> which, String why) {
        return withAttachments(
                attachments.stream()
                        .map(a -> a.held() && which.test(a) ? a.releasing(why) : a)
                        .toList());
    }

    /** A former holder is not to learn why it lost the volume, since it would go on seeing it. */
    public VolumeAccess withoutTraceOf(String gateway) {
        return new VolumeAccess(
                volume,
                admissionVersion,
                admitted,
                attachments.stream()
                        .map(a -> !a.held() && a.gateway().equals(gateway) ? a.releasing("") : a)
                        .toList(),
                exports,
                migration,
                taken.stream().filter(a -> !a.gateway().equals(gateway)).toList(),
                hosts,
                reservations);
    }

    /** In place of the gateway's order so far. */
    public VolumeAccess withExport(Export export) {
        return withExports(
                Stream.concat(
                                exports.stream().filter(e -> !e.gateway().equals(export.gateway())),
                                Stream.of(export))
                        .toList());
    }

    public VolumeAccess withoutExports(Predicate<Export> which) {
        return withExports(exports.stream().filter(which.negate()).toList());
    }

    private VolumeAccess withExports(List<Export> changed) {
        return new VolumeAccess(
                volume,
                admissionVersion,
                admitted,
                attachments,
                changed,
                migration,
                taken,
                hosts,
                reservations);
    }

    /** In place of that host's order so far. */
    public VolumeAccess withHost(HostOrder order) {
        return withHosts(
                Stream.concat(
                        hosts.stream().filter(h -> !h.host().equals(order.host())),
                        Stream.of(order)));
    }

    public VolumeAccess withoutHosts(Predicate<HostOrder> which) {
        return withHosts(hosts.stream().filter(which.negate()));
    }

    /** An order that has no other path ends. */
    public VolumeAccess withoutPathsAt(String gateway) {
        return withHosts(
                hosts.stream()
                        .map(order -> order.withoutPathAt(gateway))
                        .filter(order -> !order.paths().isEmpty()));
    }

    /**
     * What is held for a host ends with its path, and leaves no trace: the host is told by NVMe. A
     * migration ends with either of its hosts.
     */
    private VolumeAccess withHosts(Stream<HostOrder> changed) {
        VolumeAccess next =
                new VolumeAccess(
                        volume,
                        admissionVersion,
                        admitted,
                        attachments,
                        exports,
                        migration,
                        taken,
                        changed.toList(),
                        reservations);
        boolean ends = migrationOfHosts().isPresent() && next.migrationOfHosts().isEmpty();
        return next.withMigration(ends ? Optional.empty() : migration)
                .releasing(
                        a ->
                                a.nqn().isPresent()
                                        && next.hostsAt(a.gateway())
                                                .noneMatch(order -> a.isFor(order.host())),
                        "");
    }

    public ReservationState reservationState() {
        return reservations.orElse(ReservationState.INITIAL);
    }

    public VolumeAccess withReservations(Optional<ReservationState> changed) {
        return new VolumeAccess(
                volume,
                admissionVersion,
                admitted,
                attachments,
                exports,
                migration,
                taken,
                hosts,
                changed);
    }

    public VolumeAccess withMigration(Optional<Migration> changed) {
        return new VolumeAccess(
                volume,
                admissionVersion,
                admitted,
                attachments,
                exports,
                changed,
                taken,
                hosts,
                reservations);
    }

    /** With a set of epochs that the placement groups have yet to admit. */
    public VolumeAccess toAdmit(long version) {
        return new VolumeAccess(
                volume,
                version,
                false,
                attachments,
                exports,
                migration,
                taken,
                hosts,
                reservations);
    }

    /** Every placement group has the set: what was pending is live, what was revoked is gone. */
    public VolumeAccess asAdmitted() {
        List<Attachment> newlyTaken =
                attachments.stream()
                        .filter(a -> !a.held() && !a.revokedBecause().isEmpty())
                        .toList();
        List<Attachment> all = Stream.concat(taken.stream(), newlyTaken.stream()).toList();
        return new VolumeAccess(
                volume,
                admissionVersion,
                true,
                held().map(Attachment::live).toList(),
                exports,
                migration,
                all.subList(Math.max(0, all.size() - TAKEN_KEPT), all.size()),
                hosts,
                reservations);
    }
}
