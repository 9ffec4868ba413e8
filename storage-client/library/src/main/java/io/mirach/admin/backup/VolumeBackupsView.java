package io.mirach.admin.backup;

import java.util.List;
import java.util.Optional;

/**
 * How a volume is backed up, or which backups fill it.
 *
 * @param chains also those that have ended
 * @param restore only while it runs
 */
public record VolumeBackupsView(
        List<ChainView> chains, Optional<StandbyView> standby, Optional<RestoreView> restore) {}
