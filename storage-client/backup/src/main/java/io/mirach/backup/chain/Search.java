package io.mirach.backup.chain;

import io.mirach.admin.backup.ChoiceView;
import io.mirach.admin.backup.work.Candidate;
import io.mirach.admin.backup.work.Chosen;
import io.mirach.backup.format.ChainNames;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.ChainRecord;
import io.mirach.model.backup.Successor;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** One run of {@link Catalog#choose}. Confined to one thread. */
final class Search {
    private final ListedChain.Shared shared;
    private final String source;
    private final long untilMs;
    private final Optional<Long> number;
    private final Set<UUID> excluded;
    private final ChainRecords records;
    private final Map<UUID, ListedChain> readers = new HashMap<>();
    private final Map<UUID, ListedChain.Summary> summaries = new LinkedHashMap<>();
    private final List<String> warnings = new ArrayList<>();

    Search(
            ListedChain.Shared shared,
            String source,
            Optional<Long> atMs,
            Optional<Long> number,
            Set<UUID> excluded) {
        this.shared = shared;
        this.source = source;
        this.untilMs = atMs.orElse(Long.MAX_VALUE);
        this.number = number;
        this.excluded = excluded;
        this.records = ChainRecords.of(shared.store());
    }

    Chosen run(Optional<Candidate> own) {
        // A volume's name may look like an id.
        Optional<UUID> byId = ChainNames.chainOf(source).filter(this::hasBackups);
        Backup backup =
                byId.isPresent()
                        ? in(byId.get()).orElseThrow(() -> Candidate.notFound(wanted(), List.of()))
                        : byName(own.map(this::withNewestStored));
        ListedChain.Summary chain = summary(backup.id().chain());
        if (number.isEmpty()) {
            successor(backup.id().chain())
                    .filter(
                            next ->
                                    untilMs == Long.MAX_VALUE
                                            || next.ofNumber() <= backup.id().number())
                    .ifPresent(
                            next ->
                                    warnings.add(
                                            "a standby was promoted at backup %s, and continues in chain %s"
                                                    .formatted(next.ofNumber(), next.chain())));
        }
        if (byId.isPresent()
                && number.isEmpty()
                && records.after(byId.get()).stream()
                        .anyMatch(
                                link ->
                                        link.begunAtMs() <= untilMs
                                                && continues(link.chain(), byId.get()))) {
            warnings.add(
                    "the store has a later chain of this volume; see 'mirach backup ls --from STORE'");
        }
        String name =
                byId.isEmpty() ? source : chain.view().volumeName().orElse(backup.volume().name());
        if (!name.equals(backup.volume().name())) {
            warnings.add(
                    "the volume was named '"
                            + backup.volume().name()
                            + "' when this backup was taken");
        }
        boolean complete = isComplete(backup, chain.record());
        return new Chosen(
                backup,
                new ChoiceView(
                        backup.id(),
                        backup.takenAtMs(),
                        name,
                        chain.record().map(record -> record.lineage().volume()),
                        backup.others(),
                        complete,
                        List.copyOf(warnings)));
    }

    /** The log of a reverted cluster lacks backups, which may show a split brain. */
    private Candidate withNewestStored(Candidate own) {
        return reader(own.chain())
                .summary(records, source::equals)
                .candidate()
                .map(stored -> own.lastingUntil(stored.newestAtMs()))
                .orElse(own);
    }

    private ListedChain reader(UUID id) {
        return readers.computeIfAbsent(id, same -> new ListedChain(shared, id));
    }

    private ListedChain.Summary summary(UUID id) {
        return summaries.computeIfAbsent(id, same -> reader(id).summary(records, source::equals));
    }

    private boolean hasBackups(UUID id) {
        return !excluded.contains(id) && !reader(id).isEmpty();
    }

    private Optional<Successor> successor(UUID chain) {
        return StoredChain.ifSound(() -> new Marks(shared.store(), chain).successor(List.of()))
                .flatMap(found -> found);
    }

    private boolean continues(UUID later, UUID earlier) {
        return hasBackups(later)
                && summary(later).candidate().filter(next -> next.continues(earlier)).isPresent();
    }

    private String wanted() {
        return "the store has no backup "
                + number.map(n -> n + " ").orElse("")
                + "of '"
                + source
                + "'"
                + (untilMs == Long.MAX_VALUE
                        ? ""
                        : " from " + Instant.ofEpochMilli(untilMs) + " or before");
    }

    private Backup byName(Optional<Candidate> own) {
        List<UUID> ids =
                StoredChain.all(shared.store()).stream()
                        .filter(
                                id ->
                                        !excluded.contains(id)
                                                && own.filter(its -> its.chain().equals(id))
                                                        .isEmpty())
                        .filter(
                                id ->
                                        records.nameOf(id)
                                                .map(shared.records()::get)
                                                .map(record -> record.mentions(source))
                                                .orElse(true))
                        .toList();
        for (ListedChain.Summary each :
                Catalog.sideBySide(
                        ids, id -> new ListedChain(shared, id).summary(records, source::equals))) {
            readers.put(each.chain().id, each.chain());
            summaries.put(each.chain().id, each);
        }
        List<Candidate> all =
                Stream.concat(
                                own.stream(),
                                summaries.values().stream()
                                        .flatMap(each -> each.candidate().stream()))
                        .filter(each -> each.mentions(source))
                        .toList();
        List<Candidate> begun = all.stream().filter(each -> each.begunAtMs() <= untilMs).toList();
        List<Candidate> chains = Candidate.choose(source, untilMs, begun);
        List<ListedChain.Summary> unreadable =
                summaries.values().stream()
                        .filter(each -> each.candidate().isEmpty() && each.failure().isPresent())
                        .filter(
                                each ->
                                        each.record()
                                                .map(
                                                        record ->
                                                                record.mentions(source)
                                                                        && record.lineage()
                                                                                        .begunAtMs()
                                                                                <= untilMs)
                                                .orElse(true))
                        .toList();
        if (chains.isEmpty() && !unreadable.isEmpty()) {
            throw unreadable(
                    unreadable.stream()
                            .filter(this::isNamed)
                            .findFirst()
                            .orElse(unreadable.get(0)));
        }
        for (Candidate chain : chains) {
            if (!own.equals(Optional.of(chain))) {
                requireNameNotReused(chain, unreadable);
            }
            if (own.isPresent() && !own.get().isSameVolume(chain)) {
                throw Candidate.ambiguous(source, List.of(own.get(), chain));
            }
            requireNoneHidden(chain, begun, unreadable);
            Optional<Backup> backup = in(chain.chain());
            if (backup.isPresent()) {
                requireNoLaterBranch(chain, backup.get(), chains, own);
                warnings.addAll(chain.warnings(all));
                records.after(chain.chain()).stream()
                        .filter(
                                link ->
                                        link.begunAtMs() <= untilMs
                                                && reader(link.chain()).isEmpty())
                        .forEach(
                                link ->
                                        warnings.add(
                                                "the later chain "
                                                        + link.chain()
                                                        + " has no backup in the store"));
                return backup.get();
            }
            if (number.isPresent()) {
                break;
            }
        }
        throw Candidate.notFound(wanted(), all);
    }

    /** A reverted cluster may have forgotten the chosen chain, and gone on in an earlier one. */
    private void requireNoLaterBranch(
            Candidate chosen, Backup backup, List<Candidate> chains, Optional<Candidate> own) {
        for (Candidate other : chains) {
            // Its own log may not know a chain's newest backup.
            boolean mayBeLater =
                    other.newestAtMs() > backup.takenAtMs() || own.equals(Optional.of(other));
            if (number.isEmpty()
                    && mayBeLater
                    && other.isSameCluster(chosen)
                    && other.begunAtMs() < chosen.begunAtMs()
                    && in(other.chain())
                            .filter(its -> its.takenAtMs() > backup.takenAtMs())
                            .isPresent()) {
                throw Candidate.ambiguous(source, List.of(chosen, other));
            }
        }
        // Or it has forgotten a later chain, which has another name.
        for (UUID id : after(chosen.chain())) {
            Optional<Candidate> next =
                    summary(id)
                            .candidate()
                            .filter(
                                    its ->
                                            its.continues(chosen.chain())
                                                    && (its.isSameCluster(chosen)
                                                            || its.terms().origin().isEmpty()));
            if (number.isEmpty()
                    && next.isPresent()
                    && in(id).filter(its -> its.takenAtMs() > backup.takenAtMs()).isPresent()) {
                throw Candidate.ambiguous(source, List.of(chosen, next.get()));
            }
        }
    }

    private boolean isNamed(ListedChain.Summary chain) {
        return chain.view().volumeName().filter(source::equals).isPresent()
                || chain.record()
                        .filter(record -> record.nameAt(untilMs).equals(source))
                        .isPresent();
    }

    /** The chains with backups that came after this one, and began in time. */
    private List<UUID> after(UUID chain) {
        return Stream.concat(
                        records.after(chain).stream()
                                .filter(link -> link.begunAtMs() <= untilMs)
                                .map(ChainRecords.Link::chain),
                        // Below level 5 only promotions leave a link, and it has no time.
                        successor(chain)
                                .map(Successor::chain)
                                .filter(next -> records.nameOf(next).isEmpty())
                                .stream())
                .filter(this::hasBackups)
                .toList();
    }

    /**
     * An older chain is no substitute for one that cannot be read, or that has another name by now.
     */
    private void requireNoneHidden(
            Candidate chosen, List<Candidate> candidates, List<ListedChain.Summary> unreadable) {
        for (UUID id : after(chosen.chain())) {
            ListedChain.Summary later = summary(id);
            if (!later.identified()
                    || (later.candidate().isEmpty()
                            && later.failure().isPresent()
                            && later.record()
                                    .map(
                                            record ->
                                                    record.lineage()
                                                            .predecessors()
                                                            .contains(chosen.chain()))
                                    .orElse(true))) {
                throw unreadable(later);
            }
            Optional<Candidate> renamed =
                    later.candidate()
                            .filter(
                                    next ->
                                            next.continues(chosen.chain())
                                                    && !next.name().equals(source)
                                                    && next.begunAtMs() <= untilMs);
            if (renamed.isPresent()) {
                if (renamed.get().beganAfter(chosen) && !renamed.get().isSameCluster(chosen)) {
                    throw Candidate.ambiguous(source, List.of(chosen, renamed.get()));
                }
                warnings.add(
                        "the volume continues as '" + renamed.get().name() + "' in chain " + id);
            }
        }
        List<ListedChain.Summary> doubtful =
                unreadable.stream()
                        .filter(
                                each ->
                                        !chosen.continues(each.chain().id)
                                                && records.after(each.chain().id).stream()
                                                        .noneMatch(
                                                                link ->
                                                                        link.chain()
                                                                                .equals(
                                                                                        chosen
                                                                                                .chain())))
                        .toList();
        if (doubtful.isEmpty()) {
            return;
        }
        Set<UUID> related =
                candidates.stream()
                        .filter(each -> each.name().equals(source))
                        .flatMap(each -> after(each.chain()).stream())
                        .collect(Collectors.toSet());
        for (ListedChain.Summary each : doubtful) {
            UUID id = each.chain().id;
            // Only its key can tell whose chain it is, and that key may come back.
            boolean pending =
                    records.nameOf(id).isEmpty()
                            && each.failure().orElseThrow().code() == ErrorCode.KEY_UNAVAILABLE;
            if (isNamed(each) || (related.contains(id) && !each.identified()) || pending) {
                throw unreadable(each);
            }
        }
        warnings.add(
                "%s of the store's chains cannot be read, and may have newer backups under this name: %s"
                        .formatted(
                                doubtful.size(),
                                doubtful.stream()
                                        .limit(5)
                                        .map(each -> each.chain().id.toString())
                                        .collect(Collectors.joining(", "))));
    }

    /**
     * A reverted cluster may have given the name of a volume that it forgot to another. Nothing
     * links their chains, so a damaged one that was begun or changed after all else that is known
     * of the chosen one may be it.
     */
    private void requireNameNotReused(Candidate chosen, List<ListedChain.Summary> unreadable) {
        for (ListedChain.Summary each : unreadable) {
            UUID id = each.chain().id;
            // A manifest does not show a rename that a later record holds.
            boolean nameKnown =
                    each.record().isPresent()
                            || each.newest()
                                    .filter(its -> its.takenAtMs() > records.recordedAtMs(id))
                                    .isPresent();
            if (!nameKnown
                    && each.failure().orElseThrow().code() == ErrorCode.BACKUP_DAMAGED
                    && !chosen.continues(id)
                    && records.recordedAtMs(id) > records.recordedAtMs(chosen.chain())
                    && Math.min(untilMs, records.recordedAtMs(id)) > chosen.newestAtMs()) {
                throw unreadable(each);
            }
        }
    }

    private MirachException unreadable(ListedChain.Summary chain) {
        MirachException cause = chain.failure().orElseThrow();
        List<String> readable =
                summaries.values().stream()
                        .filter(each -> each.newest().isPresent() && isNamed(each))
                        .limit(5)
                        .map(each -> each.chain().id.toString())
                        .toList();
        return new MirachException(
                        cause.code(),
                        "chain %s may have the wanted backup of '%s', and cannot be read: %s"
                                .formatted(chain.chain().id, source, cause.getMessage()),
                        cause)
                .withRemedy(
                        (cause.remedy().isEmpty() ? "" : cause.remedy() + "; or ")
                                + "give a chain's id in place of the volume's name"
                                + (readable.isEmpty() ? "" : ": " + String.join(", ", readable)));
    }

    private Optional<Backup> in(UUID id) {
        ListedChain chain = reader(id);
        chain.open();
        return number.isPresent()
                ? chain.read(number.get()).map(ListedChain.Header::backup)
                : chain.newest(untilMs, this::isFinished);
    }

    /** A site can be lost between the manifests of a set. */
    private boolean isFinished(Backup backup) {
        BackupId id = backup.id();
        if (reader(id.chain()).hasReceipt(id.number())
                || backup.others().stream()
                        .allMatch(other -> reader(other.chain()).isPast(other.number()))) {
            return true;
        }
        warnings.add(
                "the newer backup %s of chain %s is skipped, since not all volumes of its consistency group have it; --number restores it"
                        .formatted(id.number(), id.chain()));
        return false;
    }

    /** Its warnings name no other chain, which may be another project's. */
    private boolean isComplete(Backup backup, Optional<ChainRecord> record) {
        List<UUID> members = record.map(own -> own.status().together()).orElse(List.of());
        Catalog.sideBySide(
                        backup.others().stream()
                                .map(BackupId::chain)
                                .filter(id -> !readers.containsKey(id))
                                .toList(),
                        id -> new ListedChain(shared, id))
                .forEach(each -> readers.put(each.id, each));
        List<UUID> missing =
                backup.others().stream()
                        .filter(other -> !reader(other.chain()).hasManifest(other.number()))
                        .map(BackupId::chain)
                        .toList();
        if (!missing.isEmpty()) {
            warnings.add(
                    "the store has no backup of this instant for %s of the %s volumes of the consistency group"
                            .formatted(missing.size(), backup.others().size() + 1));
        }
        Optional<Backup> newer =
                backup.others().stream()
                        .filter(any -> number.isEmpty())
                        .flatMap(other -> newerSet(backup.id(), other).stream())
                        .findFirst();
        newer.ifPresent(
                other ->
                        warnings.add(
                                "the consistency group has a newer backup, of %s, in which this volume is missing"
                                        .formatted(Instant.ofEpochMilli(other.takenAtMs()))));
        return missing.stream()
                        .allMatch(id -> !members.contains(id) && hasParted(reader(id), backup))
                && newer.filter(other -> reader(other.id().chain()).hasReceipt(other.id().number()))
                        .isEmpty();
    }

    /** Whether another member's chain was removed, or has continued without this volume. */
    private boolean hasParted(ListedChain other, Backup own) {
        return other.isEmpty()
                || ListedChain.noting(new ArrayList<>(), () -> other.newest(untilMs, any -> true))
                        .filter(newest -> newest.takenAtMs() > own.takenAtMs())
                        .filter(
                                newest ->
                                        newest.others().stream()
                                                .map(BackupId::chain)
                                                .noneMatch(own.id().chain()::equals))
                        .isPresent();
    }

    /** Another member's newest backup in time, if it names one that this chain lacks. */
    private Optional<Backup> newerSet(BackupId own, BackupId other) {
        ListedChain chain = reader(other.chain());
        if (!chain.isPast(other.number() + 1)) {
            return Optional.empty();
        }
        // The other member's damage is for its own restore to report. This chain is listed again,
        // since it may have grown.
        return ListedChain.noting(new ArrayList<>(), () -> chain.newest(untilMs, any -> true))
                .filter(
                        newest ->
                                newest.others().stream()
                                        .anyMatch(
                                                id ->
                                                        id.chain().equals(own.chain())
                                                                && id.number() > own.number()
                                                                && !StoredChain.numbers(
                                                                                shared.store(),
                                                                                id.chain())
                                                                        .contains(id.number())));
    }
}
