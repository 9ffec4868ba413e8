package io.mirach.backup.chain;

import static io.mirach.backup.chain.Source.assertFails;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import io.mirach.backup.format.Sealed;
import io.mirach.backup.store.DirectoryStore;
import io.mirach.client.OpenSnapshot;
import io.mirach.key.KeyFiles;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.Manifest;
import io.mirach.model.backup.Region;
import io.mirach.protocol.ErrorCode;
import io.mirach.testing.SparseVolume;
import io.netty.buffer.Unpooled;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DamagedChainTest {
    private final MemoryStore store = new MemoryStore();
    private final Source source = new Source(store, 1);
    private final Manifest first = source.write(60, 10).backUp();
    private final Manifest second = source.write(65, 1).backUp();
    private final Manifest third = source.write(66, 1).backUp();

    /** Of the second backup, in region 1. */
    private final String part = source.parts(second).get(2);

    private final byte[] sound = store.objects.get(part).clone();

    @Test
    void noChangedByteAndNoOtherLengthGoesUnnoticed() {
        for (int at = 0; at < sound.length; at++) {
            byte[] flipped = sound.clone();
            flipped[at] ^= (byte) (1 << source.random.nextInt(8));
            assertRefused(
                    at / 4 == 2 ? ErrorCode.UNSUPPORTED_VERSION : ErrorCode.BACKUP_DAMAGED,
                    flipped);
            assertRefused(ErrorCode.BACKUP_DAMAGED, Arrays.copyOf(sound, at));
            assertRefused(ErrorCode.BACKUP_DAMAGED, Arrays.copyOf(sound, sound.length + 1 + at));
        }
    }

    private void assertRefused(ErrorCode code, byte[] bytes) {
        assertFails(code, () -> Sealed.open(source.chain.key, part, bytes));
    }

    @ParameterizedTest
    @ValueSource(strings = {"flipped", "cut", "swapped", "missing"})
    void damageIsNamedAndFoundAndTheNextBackupIsSound(String kind) {
        switch (kind) {
            case "flipped" -> store.objects.get(part)[sound.length - 20] ^= 4;
            case "cut" -> store.objects.put(part, Arrays.copyOf(sound, sound.length - 1));
            case "swapped" ->
                    store.objects.put(part, store.objects.put(source.parts(third).get(3), sound));
            default -> store.objects.remove(part);
        }
        assertThat(assertFails(ErrorCode.BACKUP_DAMAGED, () -> source.assertRestores(3)))
                .contains(part);
        ChainVerification.Damage damage = new ChainVerification.Damage(Set.of(2L, 3L), Set.of(1));
        assertThat(source.verification().encountered()).isEqualTo(damage);
        assertThat(source.verification().whole(2, source.numbers())).isEqualTo(damage);
        assertThat(
                        IntStream.range(0, 30)
                                .mapToObj(
                                        day -> source.verification().share(day, source.numbers())))
                .filteredOn(damage::equals)
                .hasSize(kind.equals("missing") ? 30 : 1);
        source.assertRestores(1);

        source.rewrite.addAll(damage.regions());
        source.backUp();

        source.assertRestores(4);
        assertThat(source.verification().whole(3, source.numbers()))
                .isEqualTo(new ChainVerification.Damage(Set.of(2L, 3L), Set.of()));
    }

    @Test
    void soundPartsThatGiveAnotherDigestAreDamage() {
        Region right = third.regions().get(1);
        Region wrong =
                new Region(1, right.digest(), right.dataBytes(), second.regions().get(1).pieces());
        source.chain.publish(Manifest.after(Optional.of(third), third.backup(), List.of(wrong)));
        assertThat(assertFails(ErrorCode.BACKUP_DAMAGED, () -> source.assertRestores(3)))
                .contains("digest");
        assertThat(source.verification().whole(3, List.of(3L)))
                .isEqualTo(new ChainVerification.Damage(Set.of(3L), Set.of(1)));
    }

    @Test
    void aBackupReplacesAPartThatItCannotTakeInAndKnowsWhatIsLost() {
        source.write(64, 64);
        source.rewrite.add(1);
        Manifest last = source.backUp();
        while (last.regions().get(1).pieces().size() < Region.MAX_PIECES) {
            last = source.write(66, 1).backUp();
        }
        store.objects.remove(source.parts(last).get(Region.MAX_PIECES));
        source.assertRestores(source.write(67, 1).backUp().backup().id().number());
        assertThat(source.verification().encountered())
                .isEqualTo(
                        new ChainVerification.Damage(
                                Set.of(last.backup().id().number()), Set.of()));
    }

    @Test
    void onlyBackupsWhosePartsAreAllSoundLoseTheirMark() {
        store.objects.remove(source.parts(third).get(3));
        assertThat(source.verification().readable(List.of(2L, 3L), 1)).containsExactly(2L);
    }

    @Test
    void aSweepSparesWhatAnUnreadableManifestMayNameAndDeletesTheRest() {
        source.rewrite.add(1);
        String garbage = source.parts(source.backUp()).get(1);
        source.rewrite.add(1);
        source.backUp();
        String name = source.chain.names.manifest(3);
        byte[] manifest = store.objects.put(name, new byte[1]);
        for (long sweep = 1; sweep <= 2; sweep++) {
            assertThat(Sweep.run(source.chain, sweep, List.of(1L, 3L, 5L), 5)).containsExactly(3L);
        }
        assertThat(store.objects).doesNotContainKey(garbage);
        store.objects.put(name, manifest);
        assertThatNoException().isThrownBy(() -> source.assertRestores(3));
    }

    @Test
    void aManifestIsNotPublishedOverAnother(@TempDir Path folder) {
        StoredChain chain =
                new StoredChain(new DirectoryStore(folder), source.chain.id(), source.key);
        assertThat(chain.publishFirst(third)).isTrue();
        assertThat(chain.publishFirst(third)).isTrue();
        assertThat(
                        chain.publishFirst(
                                Manifest.after(Optional.of(second), third.backup(), List.of())))
                .isFalse();
        assertThat(chain.manifest(3)).isEqualTo(third);
    }

    @Test
    void aStoreThatFailsIsNoDamage() {
        assertThat(store.survives(2, () -> source.verification().whole(3, source.numbers())))
                .isFalse();
    }

    @Test
    void aStandbyWithAStrayBlockIsMended() {
        SparseVolume standby = new SparseVolume("standby", 1 << 20);
        source.download().restore(first, standby);
        OpenSnapshot held = Source.snapshot(standby, 1);
        standby.write(0, Unpooled.wrappedBuffer(new byte[] {1})).join();
        source.download().follow(third, standby, held, 1, Download.digestOf(first));
        source.assertHolds(standby, 3);
    }

    @Test
    void anUnknownFormatIsRefusedByNameAndNeverSwept() {
        store.objects.get(source.chain.names.manifest(3))[11] = 2;
        assertThat(assertFails(ErrorCode.UNSUPPORTED_VERSION, () -> source.assertRestores(3)))
                .contains("format 2");
        assertFails(
                ErrorCode.UNSUPPORTED_VERSION, () -> Sweep.run(source.chain, 1, List.of(3L), 3));
        assertThat(store.requests).noneMatch(request -> request.startsWith("DELETE"));
    }

    @Test
    void newerVersionsOfObjectsDoNotHideTheRightOnes(@TempDir Path folder) {
        KeyFiles keys = new KeyFiles(folder);
        Source other = new Source(store, 2).wrapBy(keys);
        source.wrapBy(keys);
        store.onTop.put(source.chain.names.key(1), store.objects.get(other.chain.names.key(1)));
        sound[11] = 2;
        store.onTop.put(part, sound);
        assertThat(StoredChain.open(store, source.chain.id(), keys).manifest(3)).isEqualTo(third);
        source.assertRestores(3);
    }

    @Test
    void aReaderHasUntilTheNextSweepAndARunningBackupIsLeftAlone() {
        source.rewrite.add(1);
        source.backUp();
        Backup running = source.write(0, 1).begin();
        source.upload(running);
        Sweep.run(source.chain, 1, List.of(4L), 4);
        Sweep.run(source.chain, 1, List.of(4L), 4);
        assertThat(store.objects).containsKey(part);
        Sweep.run(source.chain, 2, List.of(4L), 4);
        assertThat(store.objects).doesNotContainKey(part);
        source.publish(running);
        source.assertRestores(5);
    }

    @Test
    void removalLeavesALockedBackupWhole() {
        source.lockedUntilMs = 1000;
        source.backUp();
        assertThat(StoredChain.remove(store, source.chain.id())).isFalse();
        source.assertRestores(4);
        store.nowMs = Long.MAX_VALUE;
        assertThat(StoredChain.remove(store, source.chain.id())).isTrue();
        assertThat(store.objects).isEmpty();
    }
}
