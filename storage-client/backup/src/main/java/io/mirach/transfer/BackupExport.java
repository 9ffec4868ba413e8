package io.mirach.transfer;

import io.mirach.admin.SnapshotView;
import io.mirach.client.OpenSnapshot;
import io.mirach.client.VolumeIo;
import io.mirach.model.SnapshotName;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.channels.WritableByteChannel;
import java.util.Optional;
import java.util.function.LongConsumer;

/** Writes a snapshot as a {@link BackupStream}: whole, or what changed since an older one. */
final class BackupExport {
    private BackupExport() {}

    /**
     * @param connection to the snapshot {@code to}
     * @param from another snapshot of the same volume
     * @param progress told how many bytes were compared or read
     * @return how many bytes were written
     */
    static long write(
            VolumeConnection connection,
            SnapshotName to,
            Optional<SnapshotName> from,
            WritableByteChannel out,
            PrintWriter err,
            LongConsumer progress)
            throws IOException, InterruptedException {
        VolumeIo version = connection.volume();
        KnownDigests digests = new KnownDigests(connection, progress);
        Optional<OpenSnapshot> base = Optional.empty();
        ContentDigest digest = ContentDigest.ofNothing();
        Optional<BackupHeader.Base> described = Optional.empty();
        if (from.isPresent()) {
            SnapshotView start = connection.chosen().require(from.get().name());
            OpenSnapshot opened = connection.open(start);
            base = Optional.of(opened);
            digest = digests.of(opened);
            if (!start.digestConfirmed()) {
                digests.record(start, digest, err);
            }
            described =
                    Optional.of(
                            new BackupHeader.Base(
                                    from.get().name(), opened.sizeBytes(), digest.toString()));
        }
        BackupStream.Writer writer =
                new BackupStream.Writer(
                        out,
                        new BackupHeader(to.volume(), to.name(), version.sizeBytes(), described));
        Difference.walk(base, version, digest, writer, progress);
        // Before the end is written: if another digest was recorded, this stream is not to be used.
        digests.record(connection.chosen().require(to.name()), digest, err);
        writer.end(digest);
        return writer.bytes();
    }
}
