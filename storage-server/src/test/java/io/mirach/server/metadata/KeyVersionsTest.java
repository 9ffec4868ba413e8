package io.mirach.server.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.backup.work.JobStep;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.WrappedChainKey;
import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.backup.WrappingKey;
import org.junit.jupiter.api.Test;

class KeyVersionsTest {
    private static final String KEY = BackupSite.KEY;
    private final BackupSite site = new BackupSite(1);

    @Test
    void chainsBeginUnderTheCheckedVersionUntilTheNextIsChecked() {
        WrappingKey before = site.backups().key(KEY);
        WrappedKey next = new WrappedKey(KEY, "next", "next check");
        site.change(new BackupChange.AddKeyVersion(next));
        VolumeId volume = site.create("db");
        site.schedule(BackupSite.RULES, volume);
        WrappedChainKey key = new WrappedChainKey(1, 0, new WrappedKey(KEY, "data", "data check"));
        site.report(new JobStep.Wrapped(site.chain(volume).id(), key)).orThrow();
        assertThat(site.backups().key(KEY).sample()).isEqualTo(before.sample());
        assertThat(site.tried(new BackupChange.CheckKey(KEY, "check")))
                .isEqualTo(ErrorCode.NO_SUCH_KEY);

        site.change(new BackupChange.CheckKey(KEY, "next check"));
        site.change(new BackupChange.CheckKey(KEY, "next check"));
        WrappingKey after = site.backups().key(KEY);
        assertThat(after.sample()).contains(next);
        assertThat(after.rotation()).isOne();
        assertThat(after.awaitsCheck()).isFalse();
    }
}
