package io.mirach.backup.worker;

import io.mirach.backup.BackupSettings;
import io.mirach.backup.chain.Pace;
import java.util.stream.LongStream;

/**
 * How a backup worker runs.
 *
 * @param backupBytesPerSecond 0 for no limit, or {@link Pace#AUTOMATIC}; as in the next
 */
public record WorkerConfig(
        BackupSettings settings, long backupBytesPerSecond, long restoreBytesPerSecond) {
    private static final long MIN_RATE = 64 << 10;

    public WorkerConfig {
        if (LongStream.of(backupBytesPerSecond, restoreBytesPerSecond)
                .anyMatch(rate -> rate != 0 && rate != Pace.AUTOMATIC && rate < MIN_RATE)) {
            throw new IllegalArgumentException(
                    "limits.backup-rate and limits.restore-rate must be at least 64KiB, or 0 for none");
        }
    }
}
