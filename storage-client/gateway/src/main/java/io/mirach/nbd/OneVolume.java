package io.mirach.nbd;

import io.mirach.client.VolumeIo;
import io.mirach.client.transport.EventLoops;
import io.mirach.model.VolumeKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.Closeable;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/** The exports of a server that has only this volume, which stays open when its clients leave. */
@NullMarked
public record OneVolume(VolumeIo volume) implements ExportCatalog {
    private static final Duration GRACE = Duration.ofSeconds(5);

    /** Serves the volume on a unix socket until the result is closed. Both block. */
    public static Closeable serve(VolumeIo volume, Path socket, EventLoops loops) {
        NbdServer server = new NbdServer(new OneVolume(volume), NbdLimits.DEFAULT, loops);
        try {
            server.listen(new NbdAddress.Unix(socket));
        } catch (RuntimeException failure) {
            server.close(GRACE).join();
            throw failure;
        }
        return () -> server.close(GRACE).join();
    }

    private ExportDescription description() {
        return new ExportDescription(
                volume.name(),
                volume.sizeBytes(),
                volume.readOnly(),
                "Mirach volume",
                List.of(),
                VolumeKey.SECTOR_BYTES);
    }

    @Override
    public CompletableFuture<ExportCatalog.Page> list(String after) {
        return ExportCatalog.Page.only(List.of(description()).iterator());
    }

    @Override
    public CompletableFuture<Optional<ExportDescription>> describe(String name) {
        return CompletableFuture.completedFuture(
                Optional.of(description()).filter(one -> one.name().equals(name)));
    }

    @Override
    public CompletableFuture<NbdExport> open(String name) {
        return name.equals(volume.name())
                ? CompletableFuture.completedFuture(
                        new NbdExport(description(), volume, left -> {}))
                : CompletableFuture.failedFuture(
                        new MirachException(
                                ErrorCode.NO_SUCH_VOLUME, "no export is named '" + name + "'"));
    }
}
