package io.mirach.ops.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.admin.disk.DiskEncryptionView;
import io.mirach.admin.disk.DiskEncryptionView.Disk;
import io.mirach.ops.disk.DiskOwner;
import io.mirach.ops.disk.EncryptedDisks.Erasure;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class EncryptedDiskCommandsTest {
    private static final UUID CLUSTER = new UUID(1, 1);
    private static final UUID DIR = new UUID(2, 1);
    private static final UUID OTHER = new UUID(2, 2);
    private static final Path DEVICE = Path.of("/dev/sdb");
    private static final String POINT = "/srv/mirach/disk-2";
    private static final Erasure DEAD = erasure(Optional.empty(), Optional.empty());

    private static Erasure erasure(Optional<Path> device, Optional<UUID> cluster) {
        return new Erasure(
                "uuid",
                device,
                Optional.of(Path.of(POINT)),
                false,
                cluster.map(id -> new DiskOwner(DEVICE, id, "n1", DIR)));
    }

    private static boolean isRemoved(Erasure plan, String node, UUID id, String path) {
        Disk member =
                new Disk(node, id, path, DiskEncryptionView.Protection.UNKNOWN, Optional.empty());
        return EncryptedDiskCommands.Erase.isRemoved(
                plan, "n1", Optional.of(CLUSTER), List.of(member));
    }

    @Test
    void aDiskThatTheClusterHasIsNotErased() {
        Erasure moved = erasure(Optional.of(DEVICE), Optional.of(CLUSTER));
        assertThatThrownBy(() -> isRemoved(moved, "n2", DIR, "/other")).hasMessageContaining("n2");
        assertThatThrownBy(() -> isRemoved(DEAD, "n1", DIR, POINT)).hasMessageContaining("still");
        assertThat(isRemoved(moved, "n2", OTHER, POINT)).isTrue();
        assertThat(isRemoved(DEAD, "n2", OTHER, POINT)).isTrue();
    }

    @Test
    void theClusterCannotVouchForALockedOrForeignDisk() {
        for (Optional<UUID> cluster : List.of(Optional.of(OTHER), Optional.<UUID>empty())) {
            assertThat(isRemoved(erasure(Optional.of(DEVICE), cluster), "n1", OTHER, "/other"))
                    .isFalse();
        }
        assertThat(isRemoved(DEAD, "n1", OTHER, "")).as("a member's path is unknown").isFalse();
    }

    @Test
    void aKeyThatARecoveryMayHaveBroughtBackReplacesNoToken() {
        DiskEncryptionView view =
                new DiskEncryptionView(Optional.of("id"), Optional.of("key"), true, List.of());
        assertThatThrownBy(() -> EncryptedDiskCommands.Rewrap.currentKey(view))
                .hasMessageContaining("lost since");
    }
}
