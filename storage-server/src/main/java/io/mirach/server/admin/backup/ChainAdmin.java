package io.mirach.server.admin.backup;

import io.mirach.admin.SchedulePreview;
import io.mirach.admin.backup.AddStoreRequest;
import io.mirach.admin.backup.BackupPolicyRequest;
import io.mirach.admin.backup.BackupPolicyView;
import io.mirach.admin.backup.BackupScheduleRequest;
import io.mirach.admin.backup.BackupView;
import io.mirach.admin.backup.ChainView;
import io.mirach.admin.backup.StoredChainView;
import io.mirach.admin.backup.VolumeBackupsView;
import io.mirach.admin.backup.work.BackupJob;
import io.mirach.admin.backup.work.Problems;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.BackupStore;
import io.mirach.model.backup.Problem;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.admin.volume.NamedVolume;
import io.mirach.server.backup.BackupPlan;
import io.mirach.server.backup.RetentionClock;
import io.mirach.server.metadata.BackupCommand;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.MetaTransition;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.backup.Backups;
import io.mirach.server.metadata.backup.Chain;
import io.mirach.server.metadata.backup.Schedule;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Stores, schedules, policies and chains. */
public final class ChainAdmin {
    private static final Logger LOG = LoggerFactory.getLogger(ChainAdmin.class);

    // So many fit into a worker's answer, whatever their tags.
    private static final int CHAINS_PER_ANSWER = 32;

    private final BackupDesk desk;

    public ChainAdmin(BackupDesk desk) {
        this.desk = desk;
    }

    public BackupStore addStore(AddStoreRequest request) {
        Optional<UUID> known =
                Optional.ofNullable(desk.backups().stores().get(request.name()))
                        .map(BackupStore::id);
        if (desk.leader().isDryRun()) {
            desk.awaitWorker();
        }
        // The worker tries the store by writing to it.
        desk.leader().stopIfDryRun();
        BackupStore store =
                desk.ask(
                        new BackupJob.TryStore(request.name(), request.address(), known),
                        BackupStore.class);
        desk.change(new BackupChange.AddStore(store.withoutProblem()));
        return store;
    }

    public void removeStore(String name) {
        desk.change(new BackupChange.RemoveStore(name));
    }

    /** A worker is asked for more as the stream goes on. */
    public Stream<StoredChainView> storedChains(String name, Optional<UUID> after) {
        BackupStore store = desk.backups().store(name);
        Function<Optional<UUID>, StoredChainView[]> page =
                last ->
                        desk.ask(
                                new BackupJob.ListChains(store, last, CHAINS_PER_ANSWER),
                                StoredChainView[].class);
        return Stream.iterate(
                        page.apply(after),
                        some -> some.length > 0,
                        some ->
                                some.length < CHAINS_PER_ANSWER
                                        ? new StoredChainView[0]
                                        : page.apply(Optional.of(some[some.length - 1].id())))
                .flatMap(Stream::of);
    }

    public Stream<BackupView> storedBackups(String store, UUID chain) {
        // Only the log knows of damaged parts.
        Optional<Chain> own =
                Optional.ofNullable(desk.backups().chains().get(chain))
                        .filter(known -> known.store().equals(store));
        Set<Long> damaged = Set.copyOf(own.map(Chain::damaged).orElse(List.of()));
        return Stream.of(
                        desk.ask(
                                new BackupJob.ListBackups(desk.backups().store(store), chain),
                                BackupView[].class))
                .map(
                        each ->
                                damaged.contains(each.number())
                                        ? BackupReports.view(
                                                own.orElseThrow().backup(each.number()))
                                        : each);
    }

    public List<ChainView> schedule(BackupScheduleRequest request) {
        Backups before = desk.backups();
        List<VolumeId> volumes = volumesOf(request);
        long id = desk.change(changeOf(request));
        if (request.newChain()) {
            new Handovers(desk).endSplits(before, volumes);
        }
        return ordered(Stream.ofNullable(desk.backups().schedules().get(id)).toList());
    }

    private List<VolumeId> volumesOf(BackupScheduleRequest request) {
        return request.volumes().stream().map(name -> desk.volume(name).id()).toList();
    }

    private BackupChange changeOf(BackupScheduleRequest request) {
        var plain =
                new BackupChange.SetSchedule(
                        volumesOf(request),
                        request.store(),
                        request.rules(),
                        request.newChain(),
                        desk.time().toSchedule(),
                        Scheduler.randomId());
        return toLog(new BackupChange.Reschedule(plain, request.graceMs()));
    }

    private BackupChange toLog(BackupChange.OfPolicies change) {
        return new RetentionClock(desk.leader().state(), desk.time()).toLog(change);
    }

    private BackupChange changeOf(BackupPolicyRequest request) {
        return toLog(
                new BackupChange.SetPolicy(
                        request.policy(),
                        request.graceMs(),
                        desk.time().toSchedule(),
                        Scheduler.randomId()));
    }

    public SchedulePreview preview(BackupScheduleRequest request) {
        return preview(changeOf(request));
    }

    public SchedulePreview preview(BackupPolicyRequest request) {
        return preview(changeOf(request));
    }

    private SchedulePreview preview(BackupChange change) {
        MetaState state = desk.leader().state();
        MetaTransition made = MetaTransition.apply(state, new BackupCommand(change));
        made.reply().orThrowUnlogged();
        return new ScheduleComparison(
                        state.backups(), made.next().backups(), desk.time().toSchedule())
                .preview();
    }

    public BackupPolicyView setPolicy(BackupPolicyRequest request) {
        desk.change(changeOf(request));
        String name = request.policy().name();
        return desk.reports().policies().stream()
                .filter(view -> view.policy().name().equals(name))
                .findFirst()
                .orElseThrow(
                        () ->
                                Backups.missing(
                                        "backup policy " + name + " any longer",
                                        "mirach backup policy ls"));
    }

    public void removePolicy(String name) {
        desk.change(
                toLog(
                        new BackupChange.RemovePolicy(
                                name, desk.time().toSchedule(), Scheduler.randomId())));
    }

    private List<ChainView> ordered(List<Schedule> schedules) {
        schedules.forEach(schedule -> desk.workers().forget(BackupPlan.subjectOf(schedule)));
        return desk.reports().chainsOf(schedules.stream());
    }

    public VolumeBackupsView ofVolume(NamedVolume named) {
        return desk.reports().ofVolume(named.in(desk.leader().readyImage()).id());
    }

    public void unschedule(UUID chain) {
        desk.change(new BackupChange.Unschedule(chain));
    }

    /** Without a worker or the store, it lists the backups that the log has. */
    public Stream<BackupView> backupsOf(UUID id) {
        Chain chain = desk.reports().visible(id);
        try {
            return desk.backupsOf(chain).stream();
        } catch (MirachException e) {
            LOG.warn(
                    "Chain {} may have more backups in its store than are listed: {}",
                    id,
                    e.getMessage());
            return chain.kept().stream().map(BackupReports::view);
        }
    }

    private void requireNotPaused(Schedule schedule) {
        Optional<Problem> pause = desk.reports().pause(schedule);
        if (pause.isPresent()) {
            throw Problems.thrown(pause.get());
        }
    }

    public ChainView backUp(UUID chain) {
        desk.backups().scheduleOf(chain).ifPresent(this::requireNotPaused);
        long lastNumber = desk.change(new BackupChange.OrderBackup(chain));
        ordered(desk.backups().scheduleOf(chain).stream().toList());
        return desk.reports().view(desk.backups().chain(chain), lastNumber);
    }

    public List<ChainView> demote(NamedVolume named) {
        VolumeId volume = named.in(desk.leader().readyImage()).id();
        desk.backups().schedulesOf(volume).forEach(this::requireNotPaused);
        desk.change(new BackupChange.Demote(volume, true));
        return ordered(desk.backups().schedulesOf(volume));
    }

    public void undoDemotion(NamedVolume named, boolean force) {
        VolumeId volume = named.in(desk.leader().readyImage()).id();
        new Handovers(desk).undoDemotion(volume, force);
        ordered(desk.backups().schedulesOf(volume));
    }

    public void remove(UUID chain) {
        desk.change(new BackupChange.RemoveChain(chain, desk.time().passedMs()));
    }

    public void remove(BackupId backup) {
        desk.change(new BackupChange.RemoveBackup(backup, desk.time().passedMs()));
    }

    public ChainView verify(BackupId backup) {
        return upkeep(
                backup.chain(),
                desk.frozen(backup.chain())
                        .<BackupChange>map(
                                chain -> desk.verification(chain, Optional.of(backup.number())))
                        .orElse(new BackupChange.OrderVerification(backup)));
    }

    public ChainView sweep(UUID chain) {
        return upkeep(chain, new BackupChange.OrderSweep(chain));
    }

    private ChainView upkeep(UUID id, BackupChange order) {
        Chain chain = desk.backups().chain(id);
        if (!desk.leader().isDryRun()) {
            Stream.of(BackupJob.Chore.values())
                    .forEach(chore -> desk.workers().forget(BackupPlan.subjectOf(chain, chore)));
        }
        desk.change(order);
        return desk.reports().chain(id);
    }
}
