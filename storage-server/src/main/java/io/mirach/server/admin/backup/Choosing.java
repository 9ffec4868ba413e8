package io.mirach.server.admin.backup;

import com.fasterxml.jackson.databind.JsonNode;
import io.mirach.admin.backup.BackupView;
import io.mirach.admin.backup.ChoiceView;
import io.mirach.admin.backup.work.BackupJob;
import io.mirach.admin.backup.work.Candidate;
import io.mirach.admin.backup.work.Chosen;
import io.mirach.admin.backup.work.Problems;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.ChainRecord;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.metadata.backup.Chain;
import io.mirach.server.metadata.backup.Descriptions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the backup that a restore or a standby begins with. The log is the authority on this
 * cluster's chains, since the store's records may lag. For one request.
 */
public final class Choosing {
    private final BackupDesk desk;
    private final String store;
    private final boolean tenant;
    private final List<Chain> own;
    private final Map<UUID, List<BackupView>> stored = new HashMap<>();

    public Choosing(BackupDesk desk, String store) {
        this.desk = desk;
        this.store = store;
        this.tenant = desk.leader().caller().tenant().isPresent();
        this.own =
                desk.reports()
                        .visibleChains()
                        .filter(chain -> chain.store().equals(store))
                        .toList();
    }

    /**
     * @param source a chain's id or a volume's name
     */
    public Chosen choose(String source, Optional<Long> atMs, Optional<Long> number) {
        Optional<Chain> byId =
                own.stream().filter(chain -> chain.id().toString().equals(source)).findFirst();
        if (byId.isPresent()) {
            return in(byId.get(), atMs, number);
        }
        long untilMs = atMs.orElse(Long.MAX_VALUE);
        if (number.isEmpty()) {
            requireNoFirstForgotten(source, untilMs);
        }
        List<Candidate> all = candidates(source);
        List<Candidate> chains =
                Candidate.choose(
                        source,
                        untilMs,
                        all.stream().filter(each -> each.begunAtMs() <= untilMs).toList());
        Optional<Candidate> meant =
                chains.stream()
                        .filter(each -> hasBackup(desk.backups().chain(each.chain()), untilMs))
                        .findFirst();
        if (meant.isEmpty()) {
            return ofOtherCluster(source, atMs, number, all);
        }
        Chain chain = desk.backups().chain(meant.get().chain());
        List<String> warnings = new ArrayList<>(meant.get().warnings(all));
        // A chain that has ended may continue in another cluster.
        if (!tenant && (chain.phase() != Chain.Phase.SCHEDULED || chain.split().isPresent())) {
            Chosen found = ask(source, atMs, number, ownBut(Optional.of(chain.id())), meant);
            if (!found.backup().id().chain().equals(chain.id())) {
                return found;
            }
            warnings.addAll(found.view().warnings());
        }
        Chosen found = in(chain, atMs, number);
        if (number.isEmpty() && isForgotten(found.backup().id())) {
            throw forgotten(source, found.backup().id());
        }
        return found.with(source, warnings);
    }

    /** A chain without logged backups is no candidate, so an earlier one would take its place. */
    private void requireNoFirstForgotten(String name, long untilMs) {
        for (Chain chain : own) {
            if (chain.phase() != Chain.Phase.SCHEDULED
                    || !chain.name().equals(name)
                    || !chain.kept().isEmpty()) {
                continue;
            }
            for (BackupView each : listed(chain)) {
                BackupId id = new BackupId(chain.id(), each.number());
                if (each.takenAtMs() <= untilMs && (isForgotten(id) || isFrozen(chain))) {
                    throw forgotten(name, id);
                }
            }
        }
    }

    /** A new chain that cannot be opened must not block restores from earlier ones. */
    private List<BackupView> listed(Chain chain) {
        try {
            return List.of(
                    desk.ask(
                            new BackupJob.ListBackups(desk.backups().store(store), chain.id()),
                            BackupView[].class));
        } catch (MirachException e) {
            return switch (e.code()) {
                case NO_SUCH_BACKUP, BACKUP_DAMAGED, KEY_UNAVAILABLE, NO_SUCH_KEY -> List.of();
                default -> throw told(e);
            };
        }
    }

    private static MirachException forgotten(String name, BackupId backup) {
        return new MirachException(
                        ErrorCode.CONFLICT,
                        "the store has a backup %s of '%s' that this cluster does not remember: the cluster was reverted or cloned"
                                .formatted(backup.number(), name))
                .withRemedy("give the chain's id in place of the volume's name: " + backup.chain());
    }

    /** The newest backup that another cluster has made. */
    public Chosen forFailBack(String source) {
        if (tenant) {
            throw Candidate.notFound(none(source), List.of());
        }
        return ask(
                source,
                Optional.empty(),
                Optional.empty(),
                ownBut(Optional.empty()),
                Optional.empty());
    }

    /** The backup with the others of its set. Fails if one is missing. */
    List<Chosen> withSet(Chosen first) {
        return Stream.concat(
                        Stream.of(first),
                        first.backup().others().stream().map(id -> member(first.view(), id)))
                .toList();
    }

    private Chosen member(ChoiceView first, BackupId id) {
        try {
            return choose(id.chain().toString(), Optional.empty(), Optional.of(id.number()));
        } catch (MirachException e) {
            throw e.code() != ErrorCode.NO_SUCH_BACKUP
                    ? e
                    : new MirachException(
                                    e.code(),
                                    "the consistency group of backup %s of '%s' is incomplete: %s"
                                            .formatted(
                                                    first.backup().number(),
                                                    first.volume(),
                                                    e.getMessage()),
                                    e)
                            .withRemedy(
                                    "retry after the next backup, or restore the volumes with --at");
        }
    }

    private List<Candidate> candidates(String name) {
        Descriptions descriptions =
                new Descriptions(
                        desk.backups(),
                        desk.leader().state().image().orElseThrow(),
                        desk.time().toSchedule());
        // The name of a volume that is being backed up never means another project's deleted
        // volume.
        Optional<Chain> scheduled =
                own.stream()
                        .filter(
                                chain ->
                                        chain.name().equals(name)
                                                && chain.phase() == Chain.Phase.SCHEDULED)
                        .findFirst();
        return own.stream()
                .filter(chain -> Descriptions.mentions(chain, name))
                .filter(
                        chain ->
                                scheduled
                                        .map(
                                                its ->
                                                        its.volume().equals(chain.volume())
                                                                || its.project()
                                                                        .equals(chain.project()))
                                        .orElse(true))
                .filter(chain -> hasBackup(chain, Long.MAX_VALUE))
                .map(descriptions::candidate)
                .toList();
    }

    private boolean hasBackup(Chain chain, long untilMs) {
        return chain.kept().stream().anyMatch(kept -> kept.takenAtMs() <= untilMs)
                || stored.computeIfAbsent(chain.id(), id -> desk.backupsOf(chain)).stream()
                        .anyMatch(each -> each.takenAtMs() <= untilMs);
    }

    /** A tenant gets nothing of other clusters, whose projects may have the same names. */
    private Chosen ofOtherCluster(
            String source, Optional<Long> atMs, Optional<Long> number, List<Candidate> candidates) {
        if (tenant) {
            throw Candidate.notFound(none(source), candidates);
        }
        Chosen found;
        try {
            found = ask(source, atMs, number, ownBut(Optional.empty()), Optional.empty());
        } catch (MirachException e) {
            throw candidates.isEmpty() || e.code() != ErrorCode.NO_SUCH_BACKUP
                    ? e
                    : Candidate.notFound(none(source), candidates);
        }
        // Where this cluster knows the name, only the volume's own past will do.
        if (!candidates.isEmpty()
                && candidates.stream()
                        .noneMatch(each -> each.name().equals(source) && stemsFrom(each, found))) {
            throw Candidate.notFound(
                    none(source)
                            + " in this cluster, but in chain "
                            + found.backup().id().chain()
                            + " of another",
                    candidates);
        }
        return found;
    }

    private static boolean stemsFrom(Candidate own, Chosen found) {
        UUID chain = found.backup().id().chain();
        ChainRecord.Lineage lineage = own.record().orElseThrow().lineage();
        return own.continues(chain)
                || lineage.restoredFrom().equals(Optional.of(chain))
                || found.view().identity().equals(Optional.of(lineage.volume()));
    }

    private static String none(String source) {
        return "there is no such backup of '" + source + "'";
    }

    private Set<UUID> ownBut(Optional<UUID> kept) {
        return own.stream()
                .map(Chain::id)
                .filter(id -> !kept.equals(Optional.of(id)))
                .collect(Collectors.toSet());
    }

    /**
     * A store that has lost a backup cannot pass off an older one, nor offer one that was removed.
     */
    private Chosen in(Chain chain, Optional<Long> atMs, Optional<Long> number) {
        if (chain.phase() == Chain.Phase.FROZEN) {
            return ask(chain, atMs, number);
        }
        if (number.isPresent()) {
            number.filter(wanted -> wanted <= desk.backups().newestOwn(chain))
                    .ifPresent(chain::backup);
            return ask(chain, atMs, number);
        }
        Optional<Long> logged =
                chain.kept().stream()
                        .filter(kept -> kept.takenAtMs() <= atMs.orElse(Long.MAX_VALUE))
                        .map(Chain.Kept::number)
                        .reduce(Math::max);
        try {
            Chosen found = ask(chain, atMs, Optional.empty());
            BackupId id = found.backup().id();
            if (logged.equals(Optional.of(id.number())) || isFrozen(chain) || isForgotten(id)) {
                return found;
            }
        } catch (MirachException e) {
            // Only the log knows the time of a damaged manifest.
            if (e.code() != ErrorCode.BACKUP_DAMAGED
                    || atMs.isEmpty()
                    || !knowsAllUntil(chain, atMs.get())) {
                throw e;
            }
        }
        return ask(
                chain,
                Optional.empty(),
                Optional.of(
                        logged.orElseThrow(
                                () -> Candidate.notFound(none(chain.name()), List.of()))));
    }

    /** Backups that a reverted cluster forgot are later than all that it remembers. */
    private boolean knowsAllUntil(Chain chain, long atMs) {
        return chain.kept().stream().anyMatch(kept -> kept.takenAtMs() > atMs);
    }

    /** A worker may have noticed a reversion since the request began. */
    private boolean isFrozen(Chain chain) {
        return desk.backups().chain(chain.id()).phase() == Chain.Phase.FROZEN;
    }

    private boolean isForgotten(BackupId backup) {
        Chain now = desk.backups().chain(backup.chain());
        return now.phase() != Chain.Phase.FROZEN && backup.number() > desk.backups().newestOwn(now);
    }

    private Chosen ask(Chain chain, Optional<Long> atMs, Optional<Long> number) {
        Chosen found;
        try {
            found = ask(chain.id().toString(), atMs, number, Set.of(), Optional.empty());
        } catch (MirachException e) {
            // A search by time is repeated by number.
            if (atMs.isEmpty()
                    && (e.code() == ErrorCode.BACKUP_DAMAGED
                            || e.code() == ErrorCode.NO_SUCH_BACKUP)) {
                number.or(() -> chain.newest().map(Chain.Kept::number))
                        .ifPresent(wanted -> desk.suspect(chain, wanted));
            }
            throw e;
        }
        // If the chain is gone, the worker takes its id for a name, which any volume can have.
        if (!found.backup().id().chain().equals(chain.id())) {
            throw Candidate.notFound(none(chain.name()), List.of());
        }
        return found.with(chain.name(), List.of());
    }

    private Chosen ask(
            String source,
            Optional<Long> atMs,
            Optional<Long> number,
            Set<UUID> excluded,
            Optional<Candidate> meant) {
        try {
            return Chosen.fromJson(
                    desk.ask(
                            new BackupJob.Find(
                                    desk.backups().store(store),
                                    source,
                                    atMs,
                                    number,
                                    excluded,
                                    meant),
                            JsonNode.class));
        } catch (MirachException e) {
            throw told(e);
        }
    }

    private MirachException told(MirachException e) {
        return tenant ? Problems.thrown(desk.reports().told(Problems.of(e))) : e;
    }

    /** Without the set's members in other projects, for a tenant. */
    public ChoiceView shown(Chosen chosen) {
        ChoiceView view = chosen.view();
        Set<UUID> visible = ownBut(Optional.empty());
        return !tenant
                ? view
                : new ChoiceView(
                        view.backup(),
                        view.takenAtMs(),
                        view.volume(),
                        Optional.empty(),
                        view.together().stream()
                                .filter(id -> visible.contains(id.chain()))
                                .toList(),
                        view.complete(),
                        view.warnings());
    }
}
