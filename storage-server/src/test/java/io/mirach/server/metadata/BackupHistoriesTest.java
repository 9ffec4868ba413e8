package io.mirach.server.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.backup.work.JobStep;
import io.mirach.model.Epoch;
import io.mirach.model.Protection;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.ChainTerms;
import io.mirach.model.backup.Successor;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.backup.Chain;
import io.mirach.server.metadata.backup.Follower;
import io.mirach.server.metadata.backup.Schedule;
import io.mirach.testing.Rounds;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Random orders of users, workers and placement groups. {@code -Dhistories=N} runs more. */
@Tag("slow")
class BackupHistoriesTest {
    private final BackupSite site = new BackupSite(1);
    private final Random random = new Random(0);
    private final List<VolumeId> own = List.of(site.create("data"), site.create("log"));
    private final List<Backup> set =
            site.backUp(site.schedule(BackupSite.RULES, own.get(0), own.get(1)));

    static LongStream seeds() {
        return LongStream.range(0, Long.getLong("histories", Rounds.of(3, 1)));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void neededSnapshotsStayAndNothingIsStuck(long seed) {
        random.setSeed(new SplittableRandom(seed).nextLong());
        for (int i = 0; i < 300; i++) {
            site.nowMs += 20_000;
            switch (random.nextInt(12)) {
                case 0 -> any(site.image().volumes().values()).ifPresent(this::user);
                case 1, 2 -> any(site.image().volumes().values()).ifPresent(this::operator);
                case 3, 4, 5 -> any(site.backups().schedules().values()).ifPresent(this::backUp);
                case 6, 7, 8 -> any(site.backups().followers().values()).ifPresent(this::follow);
                default ->
                        site.image().volumes().values().stream()
                                .filter(each -> random.nextBoolean())
                                .forEach(this::groups);
            }
            requireSoundBases();
        }
        site.backups()
                .followers()
                .keySet()
                .forEach(id -> change(new BackupChange.StopFollowing(id)));
        site.settle();
        assertThat(site.backups().followers().values())
                .allMatch(each -> each.phase() == Follower.Phase.OVER);
        for (Schedule schedule : site.backups().schedules().values()) {
            schedule.run()
                    .ifPresent(run -> site.publish(schedule.id(), run.attempt(), Optional.empty()));
            change(new BackupChange.OrderBackup(schedule.chains().get(0)));
            assertThat(site.backUp(schedule.id())).hasSameSizeAs(schedule.chains());
        }
    }

    private void requireSoundBases() {
        for (Chain chain : site.backups().chains().values()) {
            assertThat(site.backups().scheduleOf(chain.id()).isPresent())
                    .isEqualTo(chain.phase() == Chain.Phase.SCHEDULED);
            chain.base()
                    .ifPresent(
                            base -> {
                                assertThat(site.snapshots(chain.volume()))
                                        .contains(base.snapshot());
                                assertThat(chain.newest())
                                        .map(Chain.Kept::number)
                                        .hasValue(base.number());
                            });
        }
        for (Follower follower : site.backups().followers().values()) {
            assertThat(
                            follower.members().stream()
                                    .map(member -> member.content().checked())
                                    .distinct())
                    .hasSize(1);
            for (Follower.Member member : follower.members()) {
                member.content()
                        .base()
                        .ifPresent(
                                base ->
                                        assertThat(site.snapshots(member.volume()))
                                                .contains(base.snapshot()));
            }
        }
    }

    private <T> Optional<T> any(Collection<T> all) {
        return all.stream().skip(random.nextInt(Math.max(1, all.size()))).findFirst();
    }

    private void change(BackupChange change) {
        site.tried(change);
    }

    private void user(Volume volume) {
        VolumeId id = volume.id();
        long snapshot = any(site.snapshots(id)).orElse(0L);
        String name = "n" + site.nowMs;
        site.log(
                switch (random.nextInt(9)) {
                    case 0 -> new SnapshotCommand.CreateSnapshot(id, name, site.nowMs, false);
                    case 1 -> new SnapshotCommand.DeleteSnapshotDeferred(id, snapshot, site.nowMs);
                    case 2 ->
                            new SnapshotCommand.RollBack(
                                    id, snapshot, Optional.empty(), site.nowMs);
                    case 3 ->
                            new SnapshotCommand.ProtectSnapshot(
                                    id, snapshot, new Protection(true, 0), site.nowMs);
                    case 4 -> new VolumeCommand.ResizeVolume(id, anySize(), true, false);
                    case 5 -> new VolumeCommand.TrashVolume(id, true, site.nowMs, 1);
                    case 6 ->
                            new VolumeCommand.CloneVolume(
                                    id,
                                    snapshot,
                                    random.nextBoolean(),
                                    name,
                                    1L << 31,
                                    site.nowMs,
                                    Optional.empty());
                    case 7 -> new VolumeCommand.DeleteVolume(id);
                    default -> new VolumeCommand.RestoreVolume(id, name);
                });
    }

    private long anySize() {
        return 1L << random.nextInt(29, 32);
    }

    private void operator(Volume volume) {
        Optional<Chain> chain = any(site.backups().chainsOf(volume.id()));
        switch (random.nextInt(12)) {
            case 0, 1, 2 ->
                    change(
                            new BackupChange.SetSchedule(
                                    random.nextBoolean() ? own : List.of(volume.id()),
                                    "paris",
                                    BackupSite.RULES,
                                    random.nextBoolean(),
                                    site.nowMs,
                                    site.seed));
            case 3 -> chain.ifPresent(its -> change(new BackupChange.Unschedule(its.id())));
            case 4 ->
                    chain.ifPresent(
                            its ->
                                    change(
                                            new BackupChange.RemoveBackup(
                                                    new BackupId(
                                                            its.id(),
                                                            its.lastNumber() - random.nextInt(2)),
                                                    site.nowMs)));
            case 5 -> change(new BackupChange.Demote(volume.id(), random.nextBoolean()));
            case 6 ->
                    change(
                            new BackupChange.Follow(
                                    "paris",
                                    false,
                                    List.of(target(0, Optional.empty())),
                                    site.nowMs));
            case 7 ->
                    change(
                            new BackupChange.Follow(
                                    "paris",
                                    true,
                                    List.of(
                                            target(
                                                    0,
                                                    Optional.of(volume.id())
                                                            .filter(old -> random.nextBoolean())),
                                            target(1, Optional.empty())),
                                    site.nowMs));
            case 8 ->
                    site.backups()
                            .followerOf(volume.id())
                            .ifPresent(its -> change(new BackupChange.StopFollowing(its.id())));
            case 9, 10 -> any(site.backups().followers().keySet()).ifPresent(site::promote);
            default -> {
                if (random.nextInt(4) == 0) {
                    site.recoverMeta();
                } else {
                    site.recoverGroup();
                }
            }
        }
    }

    /** Of a chain that was promoted from what the old volume holds. */
    private BackupChange.Target target(int index, Optional<VolumeId> old) {
        Backup like = set.get(index);
        Optional<BackupId> origin =
                old.stream()
                        .flatMap(id -> site.backups().chainsOf(id).stream())
                        .flatMap(
                                chain ->
                                        chain
                                                .base()
                                                .map(
                                                        base ->
                                                                new BackupId(
                                                                        chain.id(), base.number()))
                                                .stream())
                        .findFirst();
        Backup backup =
                new Backup(
                        new BackupId(new UUID(index, site.nowMs), 1),
                        new ChainTerms(site.nowMs, 1 << 30, BackupSite.KEY, false, origin),
                        site.nowMs,
                        like.volume(),
                        List.of(),
                        like.rules(),
                        0,
                        false);
        return new BackupChange.Target(
                backup,
                old,
                "n" + index + site.nowMs,
                "default",
                MetaFixtures.slots(),
                Optional.empty());
    }

    private void backUp(Schedule schedule) {
        if (schedule.run().isEmpty()) {
            change(new BackupChange.Begin(schedule.id(), site.nowMs, site.seed));
        } else if (schedule.uploads().stream()
                .allMatch(each -> site.volume(each.volume()).sealing().isEmpty())) {
            long attempt =
                    site.change(
                            new BackupChange.Attempt(
                                    schedule.id(), schedule.run().get().attempt(), "worker"));
            site.publish(
                    schedule.id(),
                    attempt,
                    Optional.of(new Successor(site.seed, 1)).filter(seen -> random.nextBoolean()));
        }
    }

    private void follow(Follower follower) {
        if (follower.claim().isEmpty()) {
            site.report(
                    new JobStep.Claimed(
                            follower.id(),
                            follower.attempt() + 1,
                            "proof",
                            follower.members().stream()
                                    .map(each -> Math.max(1 << 30, anySize()))
                                    .toList()));
            return;
        }
        List<JobStep.Copy> copies = new ArrayList<>();
        for (Follower.Member member : follower.members()) {
            long epoch = site.log(BackupSite.attachAsWorker(member.volume())).orThrow().id();
            copies.add(new JobStep.Copy(member.content().backup(), "digest", new Epoch(epoch)));
        }
        site.report(new JobStep.Applied(follower.id(), follower.attempt(), copies)).orThrow();
    }

    /** What placement groups have done is never refused. */
    private void groups(Volume volume) {
        VolumeId id = volume.id();
        List<MetaCommand> done =
                new ArrayList<>(
                        List.of(
                                new VolumeCommand.VolumeOpened(id),
                                MetaFixtures.admitted(
                                        id.value(), site.image().accessTo(id).admissionVersion()),
                                new VolumeCommand.VolumeResized(
                                        id, volume.lifecycle().size().version()),
                                new SnapshotCommand.SnapshotsForgotten(
                                        id, site.image().unneededSnapshots(volume))));
        volume.sealing()
                .ifPresent(
                        seal ->
                                done.add(
                                        random.nextInt(5) == 0
                                                ? new SnapshotCommand.AbortSnapshot(
                                                        id, seal.snapshot())
                                                : new SnapshotCommand.LayerSealed(
                                                        id, seal.snapshot())));
        volume.setBeingTaken().map(SnapshotCommand.SnapshotSetSealed::new).ifPresent(done::add);
        Collections.shuffle(done, random);
        done.stream()
                .skip(1)
                .filter(
                        each ->
                                !MetaTransition.apply(site.state, each)
                                        .equals(MetaTransition.unchanged(site.state)))
                .forEach(each -> site.log(each).orThrow());
    }
}
