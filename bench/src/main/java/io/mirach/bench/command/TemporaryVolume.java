package io.mirach.bench.command;

import io.mirach.admin.AdminClient;
import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.ExportRequest;
import io.mirach.admin.ExportView;
import io.mirach.admin.HostClient;
import io.mirach.admin.HostOrderRequest;
import io.mirach.admin.HostOrderView;
import io.mirach.admin.VolumeView;
import io.mirach.cli.Progress;
import io.mirach.model.Attachment;
import io.mirach.model.Volume;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOptions;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** A volume for the time of the benchmark. Confined to one thread. */
final class TemporaryVolume {
    private static final Duration CREATE_LIMIT = Duration.ofSeconds(60);
    private static final Duration EXPORT_LIMIT = Duration.ofSeconds(60);
    private static final Duration DETACH_LIMIT = Duration.ofSeconds(20);

    private final AdminClient admin;
    private final Progress progress;
    private final boolean forHost;
    private final String name = "bench-" + UUID.randomUUID().toString().substring(0, 8);
    private final String host = "nqn.2014-08.org.nvmexpress:uuid:" + UUID.randomUUID();
    private boolean created;
    private boolean ordered;

    /**
     * @param forHost whether it will get an {@link #order}
     */
    TemporaryVolume(AdminClient admin, Progress progress, boolean forHost) {
        this.admin = admin;
        this.progress = progress;
        this.forHost = forHost;
    }

    String name() {
        return name;
    }

    /** Commands for a user. */
    String removalByHand() {
        String withdrawal = forHost ? "mirach detach " + name + " --host " + host + "; " : "";
        return withdrawal + "mirach detach " + name + "; mirach volume rm " + name + " --permanent";
    }

    /** Returns once every placement group knows it. */
    void create(long sizeBytes, Optional<String> pool) throws InterruptedException {
        // Before the answer: an unknown outcome must be cleaned up too.
        created = true;
        admin.createVolume(
                new CreateVolumeRequest(
                        name,
                        sizeBytes,
                        0,
                        VolumeLabels.NONE,
                        Optional.empty(),
                        pool,
                        VolumeOptions.Change.NONE));
        VolumeView volume =
                progress.watch(
                        () -> admin.volume(name),
                        v -> v.state() == Volume.State.AVAILABLE,
                        v -> "creating the temporary volume " + name,
                        CREATE_LIMIT);
        if (volume.state() != Volume.State.AVAILABLE) {
            throw new MirachException(
                    ErrorCode.TIMEOUT,
                    "volume " + name + " was not ready in " + CREATE_LIMIT.toSeconds() + " s");
        }
    }

    /** Has a gateway serve it; its NBD URIs. */
    List<String> export(Optional<String> gateway, Attachment.Mode mode)
            throws InterruptedException {
        ordered = true;
        ExportView order =
                admin.export(
                        name,
                        new ExportRequest(
                                gateway, mode, false, Optional.empty(), Optional.empty()));
        VolumeView volume =
                progress.watch(
                        () -> admin.volume(name),
                        TemporaryVolume::isServed,
                        v -> "waiting for gateway " + order.gateway() + " to attach " + name,
                        EXPORT_LIMIT);
        if (!isServed(volume)) {
            throw new MirachException(
                    ErrorCode.TIMEOUT,
                    "gateway "
                            + order.gateway()
                            + " did not serve "
                            + name
                            + " in "
                            + EXPORT_LIMIT.toSeconds()
                            + " s");
        }
        return order.nbdUris();
    }

    /** Has a gateway serve it over NVMe/TCP, to a host whose name is made up for this. */
    HostOrderView order(Optional<String> gateway, Attachment.Mode mode, Optional<String> address) {
        HostOrderRequest request =
                new HostOrderRequest(
                        host,
                        gateway.stream().toList(),
                        mode,
                        address.stream().toList(),
                        false,
                        Optional.empty(),
                        Optional.empty());
        return new HostClient(admin).order(name, request, EXPORT_LIMIT);
    }

    private static boolean isServed(VolumeView volume) {
        return volume.attachments().stream()
                .anyMatch(a -> a.nqn().isEmpty() && a.state() == Attachment.State.LIVE);
    }

    /**
     * Takes it from the gateway and deletes it. Idempotent. Fails, saying how to remove it by hand,
     * when the cluster does not let it go.
     */
    void remove() {
        if (!created) {
            return;
        }
        try {
            if (forHost) {
                new HostClient(admin).withdraw(name, host);
            }
            if (ordered) {
                admin.removeExport(name);
                ordered = false;
            }
            progress.watch(
                    () -> admin.volume(name),
                    v -> v.attachments().isEmpty(),
                    v -> "detaching the temporary volume " + name,
                    DETACH_LIMIT);
            admin.deleteVolume(name);
            created = false;
        } catch (MirachException e) {
            if (e.code() == ErrorCode.NO_SUCH_VOLUME) {
                created = false;
                return;
            }
            throw new MirachException(
                            e.code(),
                            "the temporary volume " + name + " is still there: " + e.getMessage(),
                            e)
                    .withRemedy(removalByHand());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new MirachException(
                            ErrorCode.UNKNOWN_OUTCOME,
                            "interrupted while removing the temporary volume " + name,
                            e)
                    .withRemedy(removalByHand());
        }
    }
}
