package io.mirach.transfer;

import io.mirach.admin.AdminClient;
import io.mirach.admin.SnapshotView;
import io.mirach.model.SnapshotName;
import java.io.IOException;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/** A transfer that has looked its snapshot up, and has not yet connected to the cluster. */
public final class PausedTransfer {
    private final ChosenVolume chosen;
    private final SnapshotView snapshot;

    public PausedTransfer(AdminClient admin, SnapshotName name) {
        chosen = ChosenVolume.lookUp(admin, name.volume());
        snapshot = chosen.require(name.name());
    }

    /** Connects, and returns what an export does at its end: it checks, and disconnects. */
    public ThrowingCallable begin() throws InterruptedException {
        VolumeConnection connection = VolumeConnection.ofSnapshot(chosen, snapshot);
        return () -> {
            try (connection) {
                connection.requireNoRecovery();
            }
        };
    }

    /** Connects, and returns the digest that an increment from the snapshot would name. */
    public String digest() throws IOException, InterruptedException {
        try (VolumeConnection connection = VolumeConnection.ofSnapshot(chosen, snapshot)) {
            return new KnownDigests(connection, bytes -> {})
                    .of(connection.open(snapshot))
                    .toString();
        }
    }
}
