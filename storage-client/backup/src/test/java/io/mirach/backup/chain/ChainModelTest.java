package io.mirach.backup.chain;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.backup.format.ChainNames;
import io.mirach.client.OpenSnapshot;
import io.mirach.model.Block;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.Manifest;
import io.mirach.testing.Rounds;
import io.mirach.testing.SparseVolume;
import io.mirach.transfer.ContentDigest;
import java.util.HashSet;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Random histories of a volume, its chain and a standby. {@code -Dmirach.histories} runs more. */
class ChainModelTest {
    private static final int MAX_BLOCKS = 6 * Source.REGION_BLOCKS;

    private final MemoryStore store = new MemoryStore();
    private final SparseVolume standby = new SparseVolume("standby", 1 << 20);
    private final SparseVolume reused = new SparseVolume("reused", (long) MAX_BLOCKS * Block.BYTES);
    private Source source;
    private Random random;
    private OpenSnapshot held = Source.snapshot(standby, 0);
    private String heldDigest = ContentDigest.ofNothing().toString();
    private long sweeps;

    static LongStream seeds() {
        long first = Long.getLong("mirach.seed", 1);
        return LongStream.range(first, first + Long.getLong("mirach.histories", Rounds.of(4, 1)));
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void everyKeptBackupRestoresAndSweepsLeaveNothingElse(long seed) {
        source = new Source(store, seed).write(0, 150);
        random = source.random;
        for (int round = 0; round < 50; round++) {
            // Regions reach 16 pieces only in calm times.
            change(seed % 2 == 0 && round < 40);
            Manifest manifest = backUp();
            if (random.nextInt(3) == 0) {
                follow(manifest);
            }
            if (random.nextInt(6) == 0) {
                expireAndSweep();
            }
            if (random.nextInt(8) == 0) {
                restoreOverOldContent();
            }
        }
        expireAndSweep();
        store.nowMs = Long.MAX_VALUE;
        sweep();
        sweep();
        Set<String> named = new HashSet<>();
        source.kept.forEach(
                (number, manifest) -> {
                    source.assertRestores(number);
                    assertThat(source.verification().whole(number, source.numbers()))
                            .isEqualTo(ChainVerification.Damage.NONE);
                    named.addAll(source.parts(manifest));
                    named.add(source.chain.names.manifest(number));
                });
        assertThat(store.objects.keySet()).isEqualTo(named);
    }

    private void change(boolean calm) {
        for (int i = random.nextInt(6); i > 0; i--) {
            int blocks = calm ? 100 : (int) Block.indexOf(source.disk.sizeBytes());
            int first = random.nextInt(blocks);
            int count =
                    1
                            + random.nextInt(
                                    Math.min(
                                            blocks - first,
                                            calm || random.nextInt(6) > 0 ? 2 : 120));
            switch (random.nextInt(calm ? 20 : 25)) {
                case 0, 1, 2, 3, 4 -> source.discard(first, count);
                case 20, 21, 22 ->
                        source.resize(random.nextInt(256 / 16, MAX_BLOCKS / 16 + 1) * 16L);
                case 23 -> source.rewrite.add(first / Source.REGION_BLOCKS);
                case 24 -> source.base = Optional.empty();
                default -> source.write(first, count);
            }
        }
    }

    private Manifest backUp() {
        store.nowMs += Upload.LOCK_SPARE_MS / 5;
        source.lockedUntilMs = random.nextInt(4) == 0 ? store.nowMs + Upload.LOCK_SPARE_MS : 0;
        if (random.nextInt(15) == 0) {
            source.upload(source.begin()); // It is given up.
        }
        Backup backup = source.begin();
        if (!store.survives(random.nextInt(8), () -> source.upload(backup))) {
            source.upload(backup);
        }
        Manifest manifest = source.publish(backup);
        assertThat(manifest.dataBytes())
                .isEqualTo((long) source.disk.allocatedBlocks() * Block.BYTES);
        assertThat(manifest.regions()).allMatch(region -> region.dataBytes() > 0);
        assertThat(source.parts(manifest))
                .allMatch(part -> store.locks.get(part) >= backup.lockedUntilMs());
        return manifest;
    }

    private void follow(Manifest manifest) {
        long number = manifest.backup().id().number();
        standby.resize(Math.max(standby.sizeBytes(), manifest.backup().volume().sizeBytes()));
        store.requests.clear();
        int requests = random.nextInt(3) == 0 ? random.nextInt(4) : Integer.MAX_VALUE;
        AtomicInteger passes = new AtomicInteger();
        AtomicLong before = new AtomicLong(Long.MAX_VALUE);
        Download download =
                new Download(
                        source.chain,
                        Source.PACE,
                        (done, total) -> passes.addAndGet(before.getAndSet(done) > done ? 1 : 0));
        if (!store.survives(
                requests, () -> download.follow(manifest, standby, held, held.id(), heldDigest))) {
            return;
        }
        source.assertHolds(standby, number);
        // The fallback on a restore would hide a mistake.
        assertThat(passes).hasValue(1);
        assertThat(store.requests)
                .doesNotHaveDuplicates()
                .allMatch(request -> ChainNames.numberOf(request).orElseThrow() > held.id());
        held = Source.snapshot(standby, number);
        heldDigest = Download.digestOf(manifest);
    }

    private void restoreOverOldContent() {
        long number = source.numbers().get(random.nextInt(source.kept.size()));
        Manifest manifest = source.chain.manifest(number);
        assertThat(manifest).isEqualTo(source.kept.get(number));
        store.survives(random.nextInt(10), () -> source.download().restore(manifest, reused));
        source.download().restore(manifest, reused);
        source.assertHolds(reused, number);
        assertThat(store.survives(0, () -> source.download().restore(manifest, reused))).isTrue();
    }

    private void expireAndSweep() {
        source.kept
                .headMap(source.kept.lastKey())
                .keySet()
                .removeIf(number -> random.nextInt(3) > 0);
        store.survives(random.nextInt(60), this::sweep);
    }

    private void sweep() {
        Sweep.run(source.chain, ++sweeps, source.numbers(), source.kept.lastKey());
    }
}
