package io.mirach.server.store.space;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class RoomLimitsTest {
    private static final long MIB = 1 << 20;
    private static final long WRITE_BUFFERS = 128 * MIB;

    private static RoomLimits of(long totalMiB) {
        return RoomLimits.of(totalMiB * MIB, WRITE_BUFFERS);
    }

    @Test
    void hundredthOfALargeDiskIsKeptBack() {
        long reserve = (1L << 40) / 100;
        assertThat(of(1 << 20))
                .isEqualTo(
                        new RoomLimits(reserve, reserve + 512 * MIB, reserve * 3 / 2 + 512 * MIB));
    }

    @Test
    void theReserveNeverShrinksAsDisksGrow() {
        assertThat(of(25_600).reserveBytes()).isEqualTo(512 * MIB);
        assertThat(of(51_200).reserveBytes()).isEqualTo(1024 * MIB);
        assertThat(of(102_400).reserveBytes()).isEqualTo(1024 * MIB);
        assertThat(of(204_800).reserveBytes()).isEqualTo(2048 * MIB);
    }

    @Test
    void writeBuffersFitIntoTheReserveOfAMiddlingDisk() {
        assertThat(of(2000)).isEqualTo(new RoomLimits(256 * MIB, 320 * MIB, 448 * MIB));
    }

    @Test
    void halfOfASmallDiskCanBeUsed() {
        RoomLimits limits = of(400);
        assertThat(limits.reserveBytes()).isEqualTo(200 * MIB);
        assertThat(limits.judge(200 * MIB, Room.AMPLE)).isEqualTo(Room.SCARCE);
    }

    @Test
    void roomIsLowUntilThereIsSomeMoreThanTheReserve() {
        RoomLimits limits = new RoomLimits(100, 110, 160);
        assertThat(limits.judge(100, Room.AMPLE)).isEqualTo(Room.SCARCE);
        assertThat(limits.judge(99, Room.AMPLE)).isEqualTo(Room.LOW);
        assertThat(limits.judge(100, Room.SCARCE)).isEqualTo(Room.SCARCE);
        assertThat(limits.judge(109, Room.LOW)).isEqualTo(Room.LOW);
        assertThat(limits.judge(110, Room.LOW)).isEqualTo(Room.SCARCE);
    }

    @Test
    void roomIsScarceUntilThereIsSomeMore() {
        RoomLimits limits = new RoomLimits(100, 110, 160);
        assertThat(limits.judge(160, Room.AMPLE)).isEqualTo(Room.AMPLE);
        assertThat(limits.judge(159, Room.AMPLE)).isEqualTo(Room.SCARCE);
        for (Room before : List.of(Room.SCARCE, Room.LOW)) {
            assertThat(limits.judge(169, before)).isEqualTo(Room.SCARCE);
            assertThat(limits.judge(170, before)).isEqualTo(Room.AMPLE);
        }
    }
}
