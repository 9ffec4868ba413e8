package io.mirach.server.store.space;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.protocol.cluster.WriteGate;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class FreeSpaceTest {
    private static final long MIB = 1 << 20;

    private final AtomicLong usable = new AtomicLong();
    private final FreeSpace space =
            TestDisks.of(Path.of("disk"), usable::get, 256 * MIB, 512 * MIB);

    @BeforeEach
    void stopItsTimer() {
        space.close();
    }

    private void measure(long mebibytes) {
        usable.set(mebibytes * MIB);
        space.cleanerBytes();
    }

    @Test
    void grantsAddUpUntilTheyAreMeasuredAndLeaveTheCleanerItsReserve() {
        measure(200);
        assertThat(space.grant(Claim.BULK, 72 * MIB)).isTrue();
        assertThat(space.grant(Claim.BULK, 1)).isFalse();
        assertThat(space.grant(Claim.ESSENTIAL, 112 * MIB)).isTrue();
        space.endInterval();
        assertThat(space.grant(Claim.ESSENTIAL, 1)).isFalse();
        assertThat(space.spend(13 * MIB, () -> {})).isFalse();
        assertThat(space.spend(12 * MIB, () -> {})).isTrue();
        space.endInterval();
        assertThat(space.grant(Claim.BULK, 72 * MIB)).isTrue();
    }

    @Test
    void whatTheCleanerSpendsIsGrantedToNobodyElse() {
        measure(200);
        assertThat(space.spend(72 * MIB, () -> assertThat(space.grant(Claim.BULK, 1)).isFalse()))
                .isTrue();
        assertThat(space.grant(Claim.BULK, 1)).isTrue();
    }

    @Test
    void theCleanerStartsBeforeWritesSlowDownAndTheyStopOnlyAQuarterIntoTheReserve() {
        space.expect(new Garbage(3000 * MIB, 0), 0);
        measure(1300);
        assertThat(space.isShort()).isFalse();
        measure(800);
        assertThat(space.isShort()).isTrue();
        assertThat(space.gate()).isEqualTo(WriteGate.OPEN);
        long rate = Long.MAX_VALUE;
        for (int free = 482; free >= 192; free -= 10) {
            measure(free);
            assertThat(space.gate().bytesPerSecond()).isPositive().isLessThan(rate);
            rate = space.gate().bytesPerSecond();
        }
        measure(191);
        assertThat(space.gate()).isEqualTo(WriteGate.WAIT);
    }

    @Test
    void aLargeDiskAtItsReserveTakesWritesAndSlowsThemLongBefore() throws IOException {
        RoomLimits limits = RoomLimits.of(8L << 40, 0);
        FreeSpace disk = new FreeSpace(Path.of("disk"), usable::get, limits);
        disk.close();
        disk.expect(new Garbage(900 * 1024 * MIB, 0), 0);
        long reserve = limits.reserveBytes() / MIB;
        assertThat(gateAt(disk, reserve + 50 * 1024).isSlowed()).isTrue();
        assertThat(gateAt(disk, reserve - 1).bytesPerSecond()).isGreaterThan(2 * MIB);
        assertThat(gateAt(disk, reserve / 4 * 3 - 1)).isEqualTo(WriteGate.WAIT);
        assertThat(gateAt(disk, reserve / 4 * 3 + 20)).isEqualTo(WriteGate.WAIT);
        assertThat(gateAt(disk, reserve / 4 * 3 + 40).isSlowed()).isTrue();
    }

    @Test
    void aRoundOfTheCleanerDoesNotSlowWrites() {
        space.expect(new Garbage(3000 * MIB, 0), 0);
        measure(400);
        WriteGate before = space.gate();
        space.moved(64 * MIB);
        measure(336);
        assertThat(space.gate()).isEqualTo(before);
    }

    @Test
    void neitherAHugeDeletionNorADiskWithoutGarbageSlowsWrites() {
        measure(260);
        assertThat(space.gate()).isEqualTo(WriteGate.OPEN);
        measure(4000);
        space.expect(new Garbage(1L << 40, 0), 0);
        assertThat(space.gate()).isEqualTo(WriteGate.OPEN);
    }

    @Test
    void aDiskIsIdleDespiteATrickleOfWrites() {
        measure(4000);
        for (int i = 0; i < 3 * FreeSpace.IDLE_INTERVALS; i++) {
            space.grant(Claim.BULK, 16 << 10);
            space.endInterval();
            assertThat(space.isIdle() || i < FreeSpace.IDLE_INTERVALS).isTrue();
        }
        space.grant(Claim.BULK, 17 * MIB);
        space.endInterval();
        assertThat(space.isIdle()).isFalse();
    }

    @Test
    void writesAreRefusedIfTooLittleCanBeFreedOrNothingIsFreedForLong() {
        measure(180);
        space.expect(new Garbage(50 * MIB, 20 * MIB), 0);
        assertThat(space.gate()).isEqualTo(WriteGate.FULL);
        space.expect(new Garbage(50 * MIB, 30 * MIB), 0);
        assertThat(space.gate()).isEqualTo(WriteGate.WAIT);
        IntStream.range(0, FreeSpace.PATIENT_INTERVALS).forEach(i -> space.endInterval());
        measure(180);
        assertThat(space.gate()).isEqualTo(WriteGate.FULL);
        measure(188);
        assertThat(space.gate()).isEqualTo(WriteGate.WAIT);
    }

    @Test
    void aStalledCleanerRefusesNoWriteWhileThereIsRoom() {
        space.expect(new Garbage(0, 100 * MIB), 0);
        measure(200);
        IntStream.range(0, FreeSpace.PATIENT_INTERVALS).forEach(i -> space.endInterval());
        measure(200);
        assertThat(space.gate().isSlowed()).isTrue();
        measure(191);
        assertThat(space.gate()).isEqualTo(WriteGate.FULL);
    }

    @Test
    void writersWaitForLongWorkThatAdvances() {
        space.expect(new Garbage(0, 100 * MIB), 0);
        for (int step = 0; step < 3; step++) {
            IntStream.range(1, FreeSpace.PATIENT_INTERVALS).forEach(i -> space.endInterval());
            measure(180);
            assertThat(space.gate()).isEqualTo(WriteGate.WAIT);
            space.progressed();
        }
    }

    private FreeSpace withGap() throws IOException {
        usable.set(300 * MIB);
        FreeSpace disk =
                new FreeSpace(
                        Path.of("disk"),
                        usable::get,
                        new RoomLimits(256 * MIB, 320 * MIB, 512 * MIB));
        disk.close();
        return disk;
    }

    private WriteGate gateAt(FreeSpace disk, long mebibytes) {
        usable.set(mebibytes * MIB);
        disk.cleanerBytes();
        return disk.gate();
    }

    @Test
    void overwritesGoOnAfterLiveDataHasGrownIntoTheGap() throws IOException {
        FreeSpace disk = withGap();
        disk.expect(new Garbage(45 * MIB, 0), 0);
        assertThat(gateAt(disk, 255).isSlowed()).isTrue();
        disk.moved(64 * MIB);
        assertThat(gateAt(disk, 191)).as("amid a round").isEqualTo(WriteGate.WAIT);
        assertThat(gateAt(disk, 300).admitsWrites()).isTrue();
        disk.expect(Garbage.NONE, 0);
        assertThat(disk.gate()).isEqualTo(WriteGate.OPEN);
    }

    @Test
    void aDiskThatDipsIntoItsReserveTakesWritesAgain() throws IOException {
        FreeSpace disk = withGap();
        assertThat(gateAt(disk, 255)).isEqualTo(WriteGate.FULL);
        assertThat(gateAt(disk, 319)).as("not at once").isEqualTo(WriteGate.FULL);
        IntStream.range(0, FreeSpace.REFUSING_INTERVALS).forEach(i -> disk.endInterval());
        assertThat(gateAt(disk, 259)).isEqualTo(WriteGate.FULL);
        assertThat(gateAt(disk, 260)).isEqualTo(WriteGate.OPEN);
    }

    @Test
    void garbageThatIsNeverFreedDoesNotKeepTheGapWide() throws IOException {
        FreeSpace disk = withGap();
        disk.expect(new Garbage(0, 30 * MIB), 0);
        gateAt(disk, 255);
        assertThat(gateAt(disk, 300).isSlowed()).isTrue();
        IntStream.range(0, FreeSpace.PATIENT_INTERVALS).forEach(i -> disk.endInterval());
        assertThat(gateAt(disk, 300)).isEqualTo(WriteGate.OPEN);
    }
}
