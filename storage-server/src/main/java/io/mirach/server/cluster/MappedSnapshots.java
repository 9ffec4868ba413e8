package io.mirach.server.cluster;

import io.mirach.model.Attachment;
import io.mirach.model.Volume;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;

/** Guards the clones through which hosts read snapshots. A reader alone admits shared writers. */
public final class MappedSnapshots {
    private MappedSnapshots() {}

    public static void refuseWriter(Volume volume, Attachment.Mode mode) {
        if (mode != Attachment.Mode.READ_ONLY
                && volume.lifecycle().labels().marksMappedSnapshot(volume.name())) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "volume " + volume.name() + " is a mapped snapshot, and read-only")
                    .withRemedy("clone the snapshot to get a writable volume");
        }
    }
}
