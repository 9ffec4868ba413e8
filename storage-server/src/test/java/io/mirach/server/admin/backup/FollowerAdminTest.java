package io.mirach.server.admin.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.model.IoLimits;
import io.mirach.model.Layout;
import io.mirach.model.Pool;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOptions;
import io.mirach.model.backup.SavedVolume;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class FollowerAdminTest {

    private static final Layout PLAIN = Layout.of(Pool.first("ssd", Optional.empty()));
    private static final SavedVolume DB =
            new SavedVolume(
                    "db",
                    1 << 20,
                    VolumeLabels.NONE,
                    IoLimits.NONE,
                    VolumeOptions.DEFAULT,
                    Optional.of("fast"),
                    Optional.empty());

    @Test
    void aRestoreGoesToThePoolAskedForOrElseToThatOfTheBackup() {
        Layout both =
                PLAIN.with(
                        new Pool(
                                "fast",
                                "nvme",
                                5,
                                Pool.Domain.NODE,
                                Optional.empty(),
                                Optional.empty(),
                                Optional.empty(),
                                Optional.empty()));
        assertThat(FollowerAdmin.poolFor(DB, Optional.empty(), both)).isEqualTo("fast");
        assertThat(FollowerAdmin.poolFor(DB, Optional.of(Pool.DEFAULT), PLAIN))
                .isEqualTo(Pool.DEFAULT);
    }

    @Test
    void aMissingPoolIsNotReplacedSilently() {
        assertThatThrownBy(() -> FollowerAdmin.poolFor(DB, Optional.empty(), PLAIN))
                .isInstanceOfSatisfying(
                        MirachException.class,
                        e -> {
                            assertThat(e.code()).isEqualTo(ErrorCode.NO_SUCH_POOL);
                            assertThat(e.remedy()).contains("--pool");
                        });
    }
}
