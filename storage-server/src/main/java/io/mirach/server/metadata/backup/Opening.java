package io.mirach.server.metadata.backup;

import io.mirach.model.ClusterImage;
import io.mirach.model.Lifecycle;
import io.mirach.model.Snapshot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeLabels;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.BackupRule;
import io.mirach.model.backup.ChainTerms;
import io.mirach.model.backup.SavedVolume;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * Hands a follower's volumes to their users. Each step follows from the entry that ends the one
 * before, so it needs no worker, and no leader that remembers it.
 */
final class Opening {
    private static final int REMEMBERED = 1000;

    /** Stands for the key of a chain that waits for one. Its backups fail, so the status warns. */
    private static final String NO_KEY = "file-" + "f".repeat(32);

    private Opening() {}

    static void advance(Edit edit, long id) {
        Follower follower = edit.backups().followers().get(id);
        if (follower != null
                && isAtRest(edit.image(), follower)
                && edit.tries(() -> step(edit, follower))) {
            advance(edit, id);
        }
    }

    /**
     * For a follower whose check no longer counts. If its volumes were to open as a backup, it goes
     * back to a worker, whichever step it has reached. A stop or a failure names no backup, and
     * goes on.
     */
    static Follower withdrawn(Follower follower) {
        boolean namesBackup =
                follower.standby()
                        ? follower.promotion().isPresent() && follower.tracked()
                        : follower.problem().isEmpty();
        return follower.opening() && namesBackup ? follower.resumed() : follower;
    }

    static void track(Edit edit, Follower standby) {
        if (standby.tracked()) {
            return;
        }
        List<Follower.Member> members = new ArrayList<>();
        for (Follower.Member member : standby.members()) {
            // A suspended standby may have lost a volume.
            members.add(
                    member.inheriting(
                            edit.image()
                                    .volumes()
                                    .find(member.volume())
                                    .map(volume -> StandbyTags.shared(volume, member))
                                    .orElse(Map.of())));
        }
        edit.set(edit.backups().with(standby.with(List.copyOf(members))));
    }

    private static boolean isAtRest(ClusterImage image, Follower follower) {
        return follower.opening()
                && FollowerChanges.isSettled(image, follower.volumes())
                && follower.volumes().stream()
                        .allMatch(volume -> image.accessTo(volume).admitted());
    }

    /** A withdrawn promotion may have shrunk a volume below the snapshot that it goes back to. */
    private static boolean regrow(Edit edit, Follower follower) {
        boolean grown = false;
        for (Follower.Member member : follower.members()) {
            Volume volume = edit.volume(member.volume());
            long neededBytes =
                    member.content()
                            .whole()
                            .flatMap(volume::snapshot)
                            .map(Snapshot::sizeBytes)
                            .orElse(0L);
            if (neededBytes > volume.sizeBytes()) {
                edit.resize(volume.id(), neededBytes);
                grown = true;
            }
        }
        return grown;
    }

    private static void step(Edit edit, Follower follower) {
        if (follower.phase() == Follower.Phase.SHRINKING) {
            open(edit, follower);
            return;
        }
        boolean fenced = follower.phase() == Follower.Phase.FENCING;
        if (fenced && follower.tracked() && regrow(edit, follower)) {
            return;
        }
        for (Follower.Member member : follower.members()) {
            // If a fallback could not be taken, nothing was written.
            member.content()
                    .whole()
                    .flatMap(edit.volume(member.volume())::snapshot)
                    .filter(Snapshot::visible)
                    .ifPresent(
                            whole -> {
                                if (fenced) {
                                    edit.rollBack(
                                            member.volume(),
                                            whole.id(),
                                            Optional.empty(),
                                            whole.createdAtMs());
                                } else {
                                    edit.resize(
                                            member.volume(),
                                            member.content().checked()
                                                    ? member.content().backup().volume().sizeBytes()
                                                    : whole.sizeBytes());
                                }
                            });
        }
        edit.set(
                edit.backups()
                        .with(
                                follower.in(
                                        fenced
                                                ? Follower.Phase.ROLLING_BACK
                                                : Follower.Phase.SHRINKING)));
    }

    private static void open(Edit edit, Follower follower) {
        for (Follower.Member member : follower.members()) {
            member.content()
                    .base()
                    .ifPresent(base -> edit.dropSnapshot(member.volume(), base.snapshot()));
            if (follower.standby()
                    ? member.content().whole().isEmpty()
                    : follower.problem().isPresent()) {
                edit.delete(member.volume());
            } else {
                restoreSettings(edit, member);
            }
        }
        if (follower.standby()) {
            edit.set(edit.backups().without(follower));
            follower.promotion().ifPresent(promotion -> beginChains(edit, follower, promotion));
            return;
        }
        remember(edit, follower);
    }

    static void remember(Edit edit, Follower follower) {
        List<Follower> over =
                edit.backups().followers().values().stream()
                        .filter(each -> each.phase() == Follower.Phase.OVER)
                        .toList();
        if (over.size() >= REMEMBERED) {
            edit.set(edit.backups().without(over.get(0)));
        }
        edit.set(edit.backups().with(follower.in(Follower.Phase.OVER)));
    }

    static void restoreSettings(Edit edit, Follower.Member member) {
        Volume volume = edit.volume(member.volume());
        SavedVolume saved = member.content().backup().volume();
        Lifecycle life = volume.lifecycle().scheduled(member.snapshots());
        edit.put(
                volume.withLimits(saved.limits())
                        .with(
                                member.content().checked()
                                        ? life.with(
                                                new VolumeLabels(
                                                        volume.project(),
                                                        StandbyTags.atOpening(volume, member)))
                                        : life));
    }

    /** Their first backups are taken before anybody can write. */
    private static void beginChains(Edit edit, Follower follower, Follower.Promotion promotion) {
        List<UUID> chains = new ArrayList<>();
        List<UUID> waiting = new ArrayList<>();
        for (Follower.Member member : follower.members()) {
            Volume volume = edit.volume(member.volume());
            Backup held = member.content().backup();
            KeyChanges.adopt(edit, volume, held);
            Optional<WrappingKey> key = edit.backups().keyFor(volume);
            if (key.isPresent() || promotion.awaitsKeys().isPresent()) {
                ChainTerms terms =
                        new ChainTerms(
                                promotion.atMs(),
                                held.terms().regionBytes(),
                                key.map(WrappingKey::name).orElse(NO_KEY),
                                key.flatMap(WrappingKey::volume).isPresent(),
                                Optional.of(held.id()));
                UUID chain =
                        ScheduleChanges.begin(
                                edit, follower.store(), volume, terms, promotion.seed());
                (key.isPresent() ? chains : waiting).add(chain);
            }
        }
        List<BackupRule> rules = follower.backups().get(0).rules();
        long schedule = ScheduleChanges.add(edit, follower.store(), chains, rules);
        edit.tries(() -> RunChanges.begin(edit, schedule, promotion.atMs(), promotion.seed()));
        if (!waiting.isEmpty()) {
            ScheduleChanges.add(edit, follower.store(), waiting, rules);
        }
    }

    /**
     * Gives a chain that waits for a key these terms; false for any other chain. It keeps its id
     * and origin, by which the other site knows it.
     */
    static boolean supplyKey(Edit edit, Chain chain, ChainTerms offered) {
        if (!chain.terms().key().equals(NO_KEY)) {
            return false;
        }
        ChainTerms terms =
                new ChainTerms(
                        chain.terms().begunAtMs(),
                        offered.regionBytes(),
                        offered.key(),
                        offered.ownKey(),
                        chain.terms().origin());
        edit.set(
                edit.backups()
                        .with(
                                Chain.begun(
                                        chain.id(),
                                        chain.store(),
                                        edit.volume(chain.volume()),
                                        terms)));
        SplitBrains.handOn(edit, chain);
        return true;
    }
}
