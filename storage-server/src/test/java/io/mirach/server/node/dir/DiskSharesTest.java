package io.mirach.server.node.dir;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.server.store.space.FreeSpace;
import io.mirach.server.store.space.TestDisks;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class DiskSharesTest {
    private static final long MIB = 1 << 20;
    private static final long DISK_BYTES = 16L << 30;
    private static final UUID META = new UUID(0, 0);

    private final Set<UUID> groups = new HashSet<>(Set.of(META));
    private final FreeSpace space =
            TestDisks.of(Path.of("disk"), () -> 100 * MIB, 256 * MIB, 512 * MIB);
    private final DiskShares shares = new DiskShares(space, DISK_BYTES, groups, META, 0);

    @AfterEach
    void close() {
        space.close();
    }

    @Test
    void moreGroupsTakeNoMoreOfTheDisk() {
        for (int count = 1; count <= 128; count++) {
            groups.add(new UUID(1, count));
            assertThat(count * shares.shareBytes()).isBetween(MIB, DISK_BYTES / 20);
            assertThat(count * shares.journalBytes()).isBetween(MIB, DISK_BYTES / 100);
        }
    }

    @Test
    void onAFullDiskOnlyTheBacklogOfPlacementGroupsWaits() {
        assertThat(shares.grant(new UUID(1, 1), MIB, true)).isFalse();
        assertThat(shares.grant(new UUID(1, 1), MIB, false)).isTrue();
        assertThat(shares.grant(META, MIB, true)).isTrue();
        assertThat(shares.pinnedBytes()).isZero();
    }
}
