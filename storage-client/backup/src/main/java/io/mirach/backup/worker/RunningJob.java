package io.mirach.backup.worker;

import io.mirach.admin.backup.JobProgress;
import io.mirach.admin.backup.work.JobId;
import io.mirach.admin.backup.work.JobReport;
import io.mirach.admin.backup.work.JobStep;
import io.mirach.admin.backup.work.WorkRequest;
import io.mirach.backup.chain.Meter;
import io.mirach.client.AttachedVolume;
import io.mirach.client.MirachClient;
import io.mirach.client.OpenSnapshot;
import io.mirach.model.Attachment;
import io.mirach.model.SnapshotName;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.cluster.MapScope;
import io.mirach.transfer.VolumeConnection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * One job's way to the cluster, and what it has open there. Confined to the job's thread, but for
 * its progress.
 */
final class RunningJob implements Meter, AutoCloseable {
    private final String worker;
    private final JobId id;
    private final LeaderLink leader;
    private final Workshop shop;
    private final List<Runnable> snapshots = new ArrayList<>();
    private final List<Runnable> attachments = new ArrayList<>();
    private final long begunNanos = System.nanoTime();
    // Of the volumes before the present one.
    private long earlierBytes;
    private volatile JobProgress progress;

    RunningJob(String worker, JobId id, LeaderLink leader, Workshop shop) {
        this.worker = worker;
        this.id = id;
        this.leader = leader;
        this.shop = shop;
        this.progress = new JobProgress(worker, 0, 0, Optional.empty());
    }

    WorkRequest.Running told() {
        return new WorkRequest.Running(id, progress);
    }

    @Override
    public void at(long doneBytes, long totalBytes) {
        long done = earlierBytes + doneBytes;
        long leftBytes = Math.max(0, totalBytes - doneBytes);
        double tookMs = (System.nanoTime() - begunNanos) / 1e6;
        progress =
                new JobProgress(
                        worker,
                        done,
                        done + leftBytes,
                        done == 0
                                ? Optional.empty()
                                : Optional.of(Math.round(tookMs * leftBytes / done)));
    }

    void nextVolume() {
        earlierBytes = progress.doneBytes();
    }

    /** Returns once it is logged. */
    void log(JobStep step) {
        try {
            leader.report(
                    new JobReport(
                            worker, id, Optional.of(step), Optional.empty(), Optional.empty()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new MirachException(ErrorCode.SHUTTING_DOWN, "the job was cancelled", e);
        }
    }

    OpenSnapshot open(VolumeId volume, long snapshot) throws InterruptedException {
        MirachClient client = shop.client();
        SnapshotName name =
                VolumeConnection.get(client.newestImage(MapScope.ofIds(Set.of(volume))))
                        .volumes()
                        .find(volume)
                        .flatMap(
                                found ->
                                        found.snapshot(snapshot)
                                                .map(
                                                        own ->
                                                                new SnapshotName(
                                                                        found.name(), own.name())))
                        .orElseThrow(
                                () ->
                                        new MirachException(
                                                ErrorCode.NO_SUCH_SNAPSHOT,
                                                "the snapshot was deleted meanwhile"));
        return kept(
                VolumeConnection.open(client, volume, name, snapshot),
                OpenSnapshot::close,
                snapshots);
    }

    /** Once it has grown to that size. */
    AttachedVolume attach(VolumeId volume, long sizeBytes) throws InterruptedException {
        MirachClient client = shop.client();
        AttachedVolume attached =
                kept(
                        client.attach(volume, Attachment.Mode.READ_WRITE),
                        AttachedVolume::detach,
                        attachments);
        while (attached.sizeBytes() < sizeBytes) {
            if (attached.closed().isDone()) {
                throw VolumeConnection.get(attached.explanation());
            }
            LeaderLink.pause(Duration.ofMillis(20));
        }
        return attached;
    }

    /** It is closed with the job, also if it comes after that. */
    private static <T> T kept(CompletableFuture<T> coming, Consumer<T> closing, List<Runnable> open)
            throws InterruptedException {
        open.add(() -> coming.thenAccept(closing));
        return VolumeConnection.get(coming);
    }

    /** After each volume, so that a set has no more open than a single volume. */
    void closeSnapshots() {
        snapshots.forEach(Runnable::run);
        snapshots.clear();
    }

    @Override
    public void close() {
        closeSnapshots();
        attachments.forEach(Runnable::run);
    }
}
