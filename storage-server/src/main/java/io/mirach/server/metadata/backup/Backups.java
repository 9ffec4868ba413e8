package io.mirach.server.metadata.backup;

import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.BackupPolicy;
import io.mirach.model.backup.BackupStore;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;

/**
 * All records about backups. They lie beside the map, and only the meta group has them. Immutable;
 * versions share what is equal.
 *
 * @param nextId of schedules, attempts, followers, keys and erasures
 * @param index follows from the rest
 */
public record Backups(
        long nextId,
        TreePMap<String, BackupPolicy> policies,
        TreePMap<String, BackupStore> stores,
        TreePMap<String, WrappingKey> keys,
        TreePMap<UUID, Chain> chains,
        TreePMap<Long, Schedule> schedules,
        TreePMap<Long, Follower> followers,
        TreePMap<Long, Erasure> erasures,
        TreePMap<String, Lapse> lapses,
        Index index) {

    public static final Backups NONE =
            new Backups(
                    1,
                    TreePMap.empty(),
                    TreePMap.empty(),
                    TreePMap.empty(),
                    TreePMap.empty(),
                    TreePMap.empty(),
                    TreePMap.empty(),
                    TreePMap.empty(),
                    TreePMap.empty(),
                    new Index(TreePMap.empty(), TreePMap.empty(), TreePMap.empty()));

    /**
     * @param chains of a volume
     * @param schedules of a chain
     * @param followers of a volume, unless they are over
     */
    record Index(
            TreePMap<VolumeId, TreePSet<UUID>> chains,
            TreePMap<UUID, Long> schedules,
            TreePMap<VolumeId, Long> followers) {}

    public static MirachException missing(String what, String remedy) {
        return new MirachException(ErrorCode.NO_SUCH_BACKUP, "there is no " + what)
                .withRemedy(remedy);
    }

    /** These fail with NO_SUCH_BACKUP. */
    public BackupStore store(String name) {
        return Optional.ofNullable(stores.get(name))
                .orElseThrow(
                        () -> missing("backup store '" + name + "'", "mirach backup-store ls"));
    }

    public Chain chain(UUID id) {
        return Optional.ofNullable(chains.get(id))
                .orElseThrow(() -> missing("chain " + id, "mirach backup ls"));
    }

    public Follower follower(long id) {
        return Optional.ofNullable(followers.get(id))
                .orElseThrow(() -> missing("restore or standby " + id, "mirach standby ls"));
    }

    public Erasure erasure(long id) {
        return Optional.ofNullable(erasures.get(id))
                .orElseThrow(() -> missing("erasure " + id, "mirach key ls"));
    }

    /** Fails with NO_SUCH_KEY, also if it is shredded. */
    public WrappingKey key(String name) {
        return Optional.ofNullable(keys.get(name))
                .filter(key -> key.erasure().isEmpty())
                .orElseThrow(
                        () ->
                                new MirachException(
                                                ErrorCode.NO_SUCH_KEY,
                                                "key " + name + " is unknown or shredded")
                                        .withRemedy("mirach key ls"));
    }

    /** The one that a new chain gets: the volume's latest, else its project's. */
    public Optional<WrappingKey> keyFor(Volume volume) {
        return keys.values().stream()
                .filter(key -> key.serves(volume))
                .max(
                        Comparator.comparing((WrappingKey key) -> key.volume().isPresent())
                                .thenComparing(WrappingKey::order));
    }

    public List<Chain> chainsOf(VolumeId volume) {
        return index.chains.getOrDefault(volume, TreePSet.empty()).stream()
                .map(this::chain)
                .toList();
    }

    public List<Chain> chainsOf(Schedule schedule) {
        return schedule.chains().stream().map(this::chain).toList();
    }

    public Optional<Schedule> scheduleOf(UUID chain) {
        return Optional.ofNullable(index.schedules.get(chain)).map(schedules::get);
    }

    /** The highest number whose manifest this cluster may have written. */
    public long newestOwn(Chain chain) {
        boolean uploading =
                scheduleOf(chain.id())
                        .flatMap(Schedule::run)
                        .filter(run -> !run.complete())
                        .isPresent();
        return chain.decided().orElse(chain.lastNumber() - (uploading ? 1 : 0));
    }

    public List<Schedule> schedulesOf(VolumeId volume) {
        return chainsOf(volume).stream().flatMap(chain -> scheduleOf(chain.id()).stream()).toList();
    }

    public Optional<Lapse> lapse(VolumeId volume, String store) {
        return Optional.ofNullable(lapses.get(Lapse.keyOf(volume, store)));
    }

    public Optional<Follower> followerOf(VolumeId volume) {
        return Optional.ofNullable(index.followers.get(volume)).map(followers::get);
    }

    /** The snapshots of a volume that its chains or its standby need. */
    public Set<Long> held(VolumeId volume) {
        Set<Long> held = new TreeSet<>();
        chainsOf(volume).stream().flatMap(Chain::held).forEach(each -> held.add(each.snapshot()));
        schedulesOf(volume).stream()
                .flatMap(schedule -> schedule.uploads().stream())
                .filter(upload -> upload.volume().equals(volume))
                .forEach(upload -> held.add(upload.snapshot()));
        followerOf(volume).stream()
                .flatMap(follower -> follower.members().stream())
                .filter(member -> member.volume().equals(volume))
                .flatMap(Follower.Member::held)
                .forEach(held::add);
        return held;
    }

    /** The backups that restores of this cluster read. */
    Set<BackupId> beingRestored() {
        return followers.values().stream()
                .filter(each -> !each.standby() && each.phase() == Follower.Phase.FOLLOWING)
                .map(each -> each.members().get(0).content().backup().id())
                .collect(Collectors.toSet());
    }

    public Backups withNextId(long next) {
        return new Backups(
                next, policies, stores, keys, chains, schedules, followers, erasures, lapses,
                index);
    }

    public Backups with(BackupStore store) {
        return withStores(stores.plus(store.name(), store));
    }

    Backups withStores(TreePMap<String, BackupStore> next) {
        return new Backups(
                nextId, policies, next, keys, chains, schedules, followers, erasures, lapses,
                index);
    }

    public Backups with(BackupPolicy policy) {
        return withPolicies(policies.plus(policy.name(), policy));
    }

    Backups withPolicies(TreePMap<String, BackupPolicy> next) {
        return new Backups(
                nextId, next, stores, keys, chains, schedules, followers, erasures, lapses, index);
    }

    public Backups with(WrappingKey key) {
        return withKeys(keys.plus(key.name(), key));
    }

    Backups withKeys(TreePMap<String, WrappingKey> next) {
        return new Backups(
                nextId, policies, stores, next, chains, schedules, followers, erasures, lapses,
                index);
    }

    public Backups with(Erasure erasure) {
        return new Backups(
                nextId,
                policies,
                stores,
                keys,
                chains,
                schedules,
                followers,
                erasures.plus(erasure.id(), erasure),
                lapses,
                index);
    }

    public Backups with(Lapse lapse) {
        return withLapses(lapses.plus(lapse.key(), lapse));
    }

    Backups without(Lapse lapse) {
        return withLapses(lapses.minus(lapse.key()));
    }

    private Backups withLapses(TreePMap<String, Lapse> next) {
        return new Backups(
                nextId, policies, stores, keys, chains, schedules, followers, erasures, next,
                index);
    }

    public Backups with(Chain chain) {
        return withChains(
                chains.plus(chain.id(), chain), chain.volume(), own -> own.plus(chain.id()));
    }

    Backups without(Chain chain) {
        return withChains(chains.minus(chain.id()), chain.volume(), own -> own.minus(chain.id()));
    }

    private Backups withChains(
            TreePMap<UUID, Chain> next, VolumeId volume, UnaryOperator<TreePSet<UUID>> change) {
        TreePSet<UUID> own = change.apply(index.chains.getOrDefault(volume, TreePSet.empty()));
        return new Backups(
                nextId,
                policies,
                stores,
                keys,
                next,
                schedules,
                followers,
                erasures,
                lapses,
                new Index(
                        own.isEmpty() ? index.chains.minus(volume) : index.chains.plus(volume, own),
                        index.schedules,
                        index.followers));
    }

    /** One without chains goes. */
    public Backups with(Schedule schedule) {
        long id = schedule.id();
        TreePMap<UUID, Long> byChain =
                index.schedules.minusAll(schedules.getOrDefault(id, schedule).chains());
        for (UUID chain : schedule.chains()) {
            byChain = byChain.plus(chain, id);
        }
        return new Backups(
                nextId,
                policies,
                stores,
                keys,
                chains,
                schedule.chains().isEmpty() ? schedules.minus(id) : schedules.plus(id, schedule),
                followers,
                erasures,
                lapses,
                new Index(index.chains, byChain, index.followers));
    }

    public Backups with(Follower follower) {
        TreePMap<VolumeId, Long> byVolume = index.followers;
        for (VolumeId volume : follower.volumes()) {
            if (follower.phase() != Follower.Phase.OVER) {
                byVolume = byVolume.plus(volume, follower.id());
            } else if (Objects.equals(byVolume.get(volume), follower.id())) {
                byVolume = byVolume.minus(volume);
            }
        }
        return new Backups(
                nextId,
                policies,
                stores,
                keys,
                chains,
                schedules,
                followers.plus(follower.id(), follower),
                erasures,
                lapses,
                new Index(index.chains, index.schedules, byVolume));
    }

    Backups without(Follower follower) {
        return new Backups(
                nextId,
                policies,
                stores,
                keys,
                chains,
                schedules,
                followers.minus(follower.id()),
                erasures,
                lapses,
                with(follower.in(Follower.Phase.OVER)).index);
    }
}
