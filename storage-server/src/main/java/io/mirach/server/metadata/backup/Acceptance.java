package io.mirach.server.metadata.backup;

import io.mirach.model.Doubt;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.ChainTerms;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** How a volume's {@link Doubt} ends, and what that means for its backups. */
public final class Acceptance {
    private Acceptance() {}

    /** A person accepts the content of a marked volume. */
    public static void byPerson(Edit edit, Volume volume, long atMs, UUID seed) {
        if (hasDoubtfulContent(volume)) {
            Holds.requireNoFollower(edit.backups(), volume);
            beginChains(edit, volume.id(), atMs, seed);
        }
        // It may be a deleted volume whose snapshots outlive it.
        edit.put(Doubt.cleared(edit.image().volumes().find(volume.id()).orElseThrow()));
    }

    /** Continues a volume's backups in new chains. */
    public static void beginChains(Edit edit, VolumeId volume, long atMs, UUID seed) {
        for (Schedule schedule : edit.backups().schedulesOf(volume)) {
            beginAnew(edit, schedule, atMs, seed);
        }
    }

    /**
     * In the same chain, new backups would expire the last good ones. The other members of a
     * consistency group keep theirs too, or the group could not be restored at one instant.
     */
    private static void beginAnew(Edit edit, Schedule schedule, long atMs, UUID seed) {
        RunChanges.abandon(edit, schedule);
        List<Chain> chains = edit.backups().chainsOf(schedule);
        if (chains.stream().allMatch(chain -> chain.kept().isEmpty())) {
            return;
        }
        for (Chain chain : chains) {
            ChainTerms old = chain.terms();
            ScheduleChanges.replace(
                    edit,
                    chain,
                    new ChainTerms(
                            atMs, old.regionBytes(), old.key(), old.ownKey(), Optional.empty()),
                    seed);
            SplitBrains.handOn(edit, chain);
            ScheduleChanges.end(edit, chain.id());
        }
    }

    /** A worker has found that the volume equals a backup, which needs no person's word. */
    static void byWorker(Edit edit, VolumeId id) {
        Volume volume = edit.volume(id);
        if (hasDoubtfulContent(volume)) {
            edit.put(Doubt.cleared(volume));
        }
    }

    private static boolean hasDoubtfulContent(Volume volume) {
        return Doubt.of(volume).filter(Doubt::concernsContent).isPresent();
    }

    /** Lets a worker fill a follower's volume in spite of its mark, or ends that. */
    static void letWrite(Edit edit, VolumeId id, Optional<String> worker) {
        edit.image()
                .volumes()
                .find(id)
                .filter(volume -> Doubt.of(volume).isPresent())
                .ifPresent(volume -> edit.put(Doubt.writtenBy(volume, worker)));
    }
}
