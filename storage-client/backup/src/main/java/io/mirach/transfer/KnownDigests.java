package io.mirach.transfer;

import io.mirach.admin.SnapshotView;
import io.mirach.client.OpenSnapshot;
import io.mirach.client.VolumeIo;
import io.mirach.model.SnapshotName;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.LongConsumer;
import java.util.stream.Stream;

/**
 * The digests of a volume's versions. Those of snapshots are recorded in the cluster, since they
 * never change; that of any other version follows from one of them by what changed in between. Only
 * {@linkplain SnapshotView#digestConfirmed confirmed} ones count. Without any, everything is read.
 */
final class KnownDigests {
    private final VolumeConnection connection;
    private final LongConsumer progress;

    /**
     * @param progress told how many bytes were read to work one out
     */
    KnownDigests(VolumeConnection connection, LongConsumer progress) {
        this.connection = connection;
        this.progress = progress;
    }

    ContentDigest of(OpenSnapshot snapshot) throws IOException, InterruptedException {
        Optional<SnapshotView> near =
                confirmed().min(Comparator.comparing(s -> Math.abs(s.id() - snapshot.id())));
        return near.isPresent() && near.get().id() == snapshot.id()
                ? ContentDigest.parse(near.get().digest().orElseThrow())
                : workOut(snapshot, near);
    }

    /** Of a volume that nobody writes to. */
    ContentDigest ofHead() throws IOException, InterruptedException {
        return workOut(
                connection.volume(), confirmed().max(Comparator.comparing(SnapshotView::id)));
    }

    /** Listed anew: a recovery before the connection was made has voided those seen earlier. */
    private Stream<SnapshotView> confirmed() {
        ChosenVolume chosen = connection.chosen();
        return chosen.admin().snapshots(chosen.name()).stream()
                .filter(SnapshotView::digestConfirmed);
    }

    private ContentDigest workOut(VolumeIo version, Optional<SnapshotView> near)
            throws IOException, InterruptedException {
        ContentDigest digest =
                near.flatMap(SnapshotView::digest)
                        .map(ContentDigest::parse)
                        .orElseGet(ContentDigest::ofNothing);
        Optional<OpenSnapshot> from =
                near.isPresent() ? Optional.of(connection.open(near.get())) : Optional.empty();
        Difference.walk(from, version, digest, Difference.NOWHERE, progress);
        return digest;
    }

    /**
     * Fails with CHECKSUM_MISMATCH if another one is confirmed: then one reading was wrong.
     *
     * @param err is warned of another one that is not
     */
    void record(SnapshotView snapshot, ContentDigest digest, PrintWriter err)
            throws InterruptedException {
        SnapshotName name = new SnapshotName(connection.chosen().name(), snapshot.name());
        connection.recordDigest(name, digest);
        if (snapshot.digest().filter(known -> !known.equals(digest.toString())).isPresent()) {
            err.println(
                    "warning: the digest that was recorded for "
                            + name
                            + " is not that of its content. Earlier incremental exports of this volume may be"
                            + " wrong: start again with a full export, and run 'mirach pg scrub all'");
            err.flush();
        }
    }
}
