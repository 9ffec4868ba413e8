package io.mirach.transfer;

import io.mirach.admin.AdminClient;
import io.mirach.admin.CreateSnapshotRequest;
import io.mirach.admin.ResizeRequest;
import io.mirach.admin.SnapshotView;
import io.mirach.admin.VolumeAdminCalls;
import io.mirach.admin.VolumeView;
import io.mirach.client.VolumeIo;
import io.mirach.model.Attachment;
import io.mirach.model.Block;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotName;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * The volume that a backup is imported to. After each import it has a snapshot whose digest is
 * recorded: that the next increment fits costs then no more than what was changed since.
 */
final class BackupTarget {
    private static final Duration SNAPSHOT_LIMIT = Duration.ofSeconds(90);
    private static final Duration RESIZE_LIMIT = Duration.ofSeconds(60);

    private final ChosenVolume chosen;
    private final AdminClient admin;
    private final Supervisor supervisor;
    private final LongConsumer progress;
    private final String volume;

    BackupTarget(ChosenVolume chosen, Supervisor supervisor) {
        this.chosen = chosen;
        this.admin = chosen.admin();
        this.supervisor = supervisor;
        this.progress = supervisor.meter("imported", 0);
        this.volume = chosen.name();
    }

    /** Before anything is changed: the import ends with a snapshot of that name. */
    private void checkSnapshotIsFree(BackupHeader header) {
        if (chosen.find(header.snapshot()).isPresent()) {
            throw new MirachException(
                            ErrorCode.SNAPSHOT_EXISTS,
                            "volume "
                                    + volume
                                    + " has a snapshot '"
                                    + header.snapshot()
                                    + "' already, so the backup may have been imported before")
                    .withRemedy("see 'mirach snapshot ls " + volume + "'");
        }
    }

    /** Fails if the cluster would refuse the increment's size or snapshot. It reads no blocks. */
    void dryRun(BackupHeader header) {
        checkSnapshotIsFree(header);
        // Separately, since a dry run never completes the resize.
        if (admin.volume(volume).sizeBytes() != header.sizeBytes()) {
            var size = new ResizeRequest(header.sizeBytes(), true, false);
            admin.calls().dryRun(List.of(VolumeAdminCalls.resize(volume, size)));
        }
        var snapshot = new CreateSnapshotRequest(header.snapshot());
        admin.calls().dryRun(List.of(VolumeAdminCalls.createSnapshot(volume, snapshot)));
    }

    /** Fills a new volume. */
    void fill(VolumeConnection connection, BackupStream.Reader stream)
            throws IOException, InterruptedException {
        ContentDigest digest = ContentDigest.ofNothing();
        BackupImport.apply(stream, connection.volume(), digest, progress);
        takeSnapshot(stream.header().snapshot(), connection, digest);
    }

    /** Applies an increment, if the volume holds what it was made from. */
    void update(BackupStream.Reader stream) throws IOException, InterruptedException {
        BackupHeader header = stream.header();
        checkSnapshotIsFree(header);
        ContentDigest digest;
        try (VolumeConnection connection = attached()) {
            digest = new KnownDigests(connection, progress).ofHead();
            apply(stream, connection, digest);
            if (connection.volume().sizeBytes() == header.sizeBytes()) {
                finish(header, connection, digest);
                return;
            }
        }
        // Only a volume that nobody holds can shrink. It comes last, since a rollback needs the old
        // size.
        try {
            shrink(header.sizeBytes());
        } catch (MirachException e) {
            throw halfDone(header, e);
        }
        try (VolumeConnection connection = attached()) {
            ContentDigest now = new KnownDigests(connection, progress).ofHead();
            if (!now.toString().equals(digest.toString())) {
                throw halfDone(
                        header,
                        new MirachException(
                                ErrorCode.CONFLICT, "somebody else has written to the volume"));
            }
            finish(header, connection, digest);
        }
    }

    private VolumeConnection attached() throws InterruptedException {
        return VolumeConnection.attached(chosen, Attachment.Mode.READ_WRITE);
    }

    private void apply(
            BackupStream.Reader stream, VolumeConnection connection, ContentDigest digest)
            throws InterruptedException {
        BackupHeader header = stream.header();
        BackupHeader.Base base = header.base().orElseThrow();
        checkBase(header, base, digest);
        if (chosen.find(base.snapshot()).isEmpty()) {
            // The way back, if this breaks off.
            takeSnapshot(base.snapshot(), connection, digest);
        }
        supervisor.leaves(halfDone() + ": " + goBack(header));
        try {
            grow(connection.volume(), header.sizeBytes());
            BackupImport.apply(stream, connection.volume(), digest, progress);
        } catch (MirachException | IOException e) {
            throw halfDone(header, e);
        }
    }

    private void finish(BackupHeader header, VolumeConnection connection, ContentDigest digest)
            throws InterruptedException {
        supervisor.leaves("volume " + volume + " is up to date, but may have no snapshot of that");
        String base = header.base().orElseThrow().snapshot();
        // An increment may lead from a snapshot to itself: then that one is taken already.
        if (!base.equals(header.snapshot())) {
            if (chosen.find(base).isEmpty()) {
                admin.deleteSnapshot(new SnapshotName(volume, base));
            }
            takeSnapshot(header.snapshot(), connection, digest);
        }
        supervisor.leaves("");
    }

    /**
     * Sizes may differ, as after a try that grew the volume: with equal digests, only by zeroes.
     */
    private void checkBase(BackupHeader header, BackupHeader.Base base, ContentDigest digest) {
        if (!digest.toString().equals(base.digest())) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "volume "
                                    + volume
                                    + " does not hold what "
                                    + header.volume()
                                    + "@"
                                    + base.snapshot()
                                    + " held, which the backup was made from; nothing was changed")
                    .withRemedy(
                            "import the backups in their order; if the volume was written to since"
                                    + " the last one, roll it back: mirach snapshot rollback "
                                    + volume
                                    + "@"
                                    + base.snapshot());
        }
    }

    private void shrink(long sizeBytes) throws InterruptedException {
        VolumeView shrunk =
                supervisor.watch(
                        () -> admin.resizeVolume(volume, new ResizeRequest(sizeBytes, true, false)),
                        v -> v.resizingToBytes().isEmpty(),
                        v -> "waiting for volume " + volume + " to shrink",
                        RESIZE_LIMIT);
        if (shrunk.resizingToBytes().isPresent()) {
            throw new MirachException(
                    ErrorCode.TIMEOUT,
                    "volume " + volume + " did not shrink in " + RESIZE_LIMIT.toSeconds() + " s");
        }
    }

    /** What was added reads as zeroes, which the digest does not count. */
    private void grow(VolumeIo head, long sizeBytes) throws InterruptedException {
        if (head.sizeBytes() >= sizeBytes) {
            return;
        }
        admin.resizeVolume(volume, new ResizeRequest(sizeBytes, false, false));
        long grown =
                supervisor.watch(
                        head::sizeBytes,
                        size -> size == sizeBytes,
                        size -> "waiting for volume " + volume + " to grow",
                        RESIZE_LIMIT);
        if (grown != sizeBytes) {
            throw new MirachException(
                    ErrorCode.TIMEOUT,
                    "volume " + volume + " did not grow in " + RESIZE_LIMIT.toSeconds() + " s");
        }
    }

    private MirachException halfDone(BackupHeader header, Exception cause) {
        ErrorCode code =
                cause instanceof MirachException known ? known.code() : ErrorCode.INVALID_ARGUMENT;
        return new MirachException(code, cause.getMessage() + "; " + halfDone(), cause)
                .withRemedy(goBack(header));
    }

    private String halfDone() {
        return "volume " + volume + " holds a part of the changes now";
    }

    private String goBack(BackupHeader header) {
        String base = header.base().orElseThrow().snapshot();
        return "mirach snapshot rollback " + volume + "@" + base + ", then import again";
    }

    private void takeSnapshot(String snapshot, VolumeConnection connection, ContentDigest digest)
            throws InterruptedException {
        SnapshotName name = new SnapshotName(volume, snapshot);
        SnapshotView taken = admin.createSnapshot(volume, new CreateSnapshotRequest(name.name()));
        if (taken.state() == Snapshot.State.SEALING) {
            taken =
                    supervisor.watch(
                            () -> admin.snapshot(name),
                            s -> s.state() != Snapshot.State.SEALING,
                            s -> "waiting for the placement groups of " + s.volume(),
                            SNAPSHOT_LIMIT);
        }
        if (taken.state() == Snapshot.State.SEALING) {
            throw new MirachException(
                    ErrorCode.TIMEOUT,
                    "snapshot " + name + " was not ready in " + SNAPSHOT_LIMIT.toSeconds() + " s");
        }
        // Fails if the attachment was taken away: then the snapshot may hold what others wrote.
        VolumeConnection.get(connection.volume().read(0, Block.BYTES)).release();
        try {
            connection.recordDigest(name, digest);
        } catch (MirachException e) {
            if (e.code() != ErrorCode.CONFLICT) {
                throw e;
            }
            // The attachment outlived the writes, so the recovery came later or hit other volumes.
            PrintWriter err = supervisor.err();
            err.println("warning: a recovery ran meanwhile, and may have changed " + name);
            err.flush();
        }
    }
}
