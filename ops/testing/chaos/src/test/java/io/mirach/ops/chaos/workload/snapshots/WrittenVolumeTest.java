package io.mirach.ops.chaos.workload.snapshots;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** What is judged to be a snapshot of a volume, and what is not. */
class WrittenVolumeTest {
    private static final int BLOCKS = 4;
    private static final int ROUNDS = 3_000;

    private final WrittenVolume volume = new WrittenVolume(0, VolumeImage.empty(BLOCKS));

    private void write(int block, long value) {
        volume.done(volume.begin(block, value));
    }

    @Test
    void aSnapshotHasWhatWasAcknowledgedBefore() {
        write(0, 1);
        write(1, 2);
        long asked = volume.tick();
        long there = volume.tick();
        assertThat(volume.whyNoMoment(VolumeImage.of(1, 2, 0, 0), asked, there)).isEmpty();
        assertThat(volume.whyNoMoment(VolumeImage.of(1, 0, 0, 0), asked, there))
                .hasValueSatisfying(why -> assertThat(why).contains("after it was asked for"));
    }

    @Test
    void aSnapshotHasNothingThatWasSentLater() {
        long asked = volume.tick();
        long there = volume.tick();
        write(0, 1);
        assertThat(volume.whyNoMoment(VolumeImage.of(0, 0, 0, 0), asked, there)).isEmpty();
        assertThat(volume.whyNoMoment(VolumeImage.of(1, 0, 0, 0), asked, there))
                .hasValueSatisfying(why -> assertThat(why).contains("before it was there"));
    }

    @Test
    void aSnapshotHasNoWriteWithoutThoseThatWereAcknowledgedBeforeItWasSent() {
        long asked = volume.tick();
        WrittenVolume.Write first = volume.begin(0, 1);
        WrittenVolume.Write beside = volume.begin(1, 2);
        volume.done(first);
        WrittenVolume.Write later = volume.begin(2, 3);
        volume.done(beside);
        volume.done(later);
        long there = volume.tick();
        assertThat(volume.whyNoMoment(VolumeImage.of(1, 0, 3, 0), asked, there)).isEmpty();
        assertThat(volume.whyNoMoment(VolumeImage.of(0, 2, 0, 0), asked, there)).isEmpty();
        assertThat(volume.whyNoMoment(VolumeImage.of(0, 2, 3, 0), asked, there))
                .hasValueSatisfying(why -> assertThat(why).contains("value 1 of block 0"));
    }

    @Test
    void whatNobodyWroteIsFound() {
        write(0, 1);
        assertThat(volume.whyNoMoment(VolumeImage.of(1, 1, 0, 0), 0, volume.tick())).isPresent();
    }

    @Test
    void aWriteWithoutAnswerThatASnapshotHasTookEffect() {
        WrittenVolume.Write first = volume.begin(0, 1);
        WrittenVolume.Write other = volume.begin(1, 2);
        long there = volume.tick();
        assertThat(volume.whyNoMoment(VolumeImage.of(1, 0, 0, 0), 0, there)).isEmpty();
        long asked = volume.tick();
        assertThat(volume.whyNoMoment(VolumeImage.of(0, 0, 0, 0), asked, volume.tick()))
                .as("a later snapshot without it")
                .isPresent();
        assertThat(volume.undone(first)).as("the head without it").isFalse();
        assertThat(volume.undone(other)).isTrue();
    }

    /** Writers at work on a disk whose snapshots are taken at once, or block by block. */
    @Test
    void aSnapshotOfOneMomentPassesAndOneOfSeveralIsFound() {
        long seed = new Random().nextLong();
        Random random = new Random(seed);
        int torn = 0;
        for (int round = 0; round < ROUNDS; round++) {
            boolean atOnce = random.nextBoolean();
            List<VolumeImage> states = new ArrayList<>();
            WrittenVolume written = new WrittenVolume(1, VolumeImage.empty(BLOCKS));
            long[] disk = new long[BLOCKS];
            long[] taken = new long[BLOCKS];
            long asked = written.tick();
            int moment = random.nextInt(BLOCKS);
            for (int step = 0; step < BLOCKS; step++) {
                states.add(VolumeImage.of(disk));
                if (atOnce && step == moment) {
                    taken = disk.clone();
                } else if (!atOnce) {
                    taken[step] = disk[step];
                }
                for (int i = random.nextInt(3); i > 0; i--) {
                    int block = random.nextInt(BLOCKS);
                    WrittenVolume.Write write = written.begin(block, written.tick());
                    disk[block] = write.value();
                    written.done(write);
                    states.add(VolumeImage.of(disk));
                }
            }
            VolumeImage image = VolumeImage.of(taken);
            assertThat(written.whyNoMoment(image, asked, written.tick()).isEmpty())
                    .as("seed %d, round %d", seed, round)
                    .isEqualTo(states.contains(image));
            torn += states.contains(image) ? 0 : 1;
        }
        assertThat(torn).isGreaterThan(ROUNDS / 20);
    }
}
