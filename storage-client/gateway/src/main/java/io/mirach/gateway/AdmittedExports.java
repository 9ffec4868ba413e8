package io.mirach.gateway;

import io.mirach.model.SnapshotName;
import io.mirach.nbd.ExportCatalog;
import io.mirach.nbd.ExportDescription;
import io.mirach.nbd.NbdExport;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.Iterator;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Those of a gateway's exports that one client may know of. Thread-safe; never blocks. */
final class AdmittedExports implements ExportCatalog {
    /** Judges by the name of a volume, for its snapshots too. */
    interface Rule {
        boolean admits(String volume);

        /** The client has opened it, or one of its snapshots. */
        void entered(String volume);
    }

    private final ExportCatalog all;
    private final Rule rule;

    /**
     * @param all brings the gateway's map up to date when it finds a name, so the rule comes after
     *     it
     */
    AdmittedExports(ExportCatalog all, Rule rule) {
        this.all = all;
        this.rule = rule;
    }

    private static String volumeOf(String export) {
        return SnapshotName.parse(export).map(SnapshotName::volume).orElse(export);
    }

    private boolean admits(ExportDescription export) {
        return rule.admits(volumeOf(export.name()));
    }

    @Override
    public CompletableFuture<Page> list(String after) {
        return all.list(after)
                .thenApply(
                        page ->
                                new Page(
                                        Stream.iterate(
                                                        page.exports(),
                                                        Iterator::hasNext,
                                                        same -> same)
                                                .map(Iterator::next)
                                                .filter(this::admits)
                                                .iterator(),
                                        page.next()));
    }

    @Override
    public CompletableFuture<Optional<ExportDescription>> describe(String name) {
        return all.describe(name).thenApply(found -> found.filter(this::admits));
    }

    @Override
    public CompletableFuture<Optional<ExportDescription>> describeWithBitmaps(
            String name, boolean newest) {
        return all.describeWithBitmaps(name, newest).thenApply(found -> found.filter(this::admits));
    }

    @Override
    public CompletableFuture<NbdExport> open(String name) {
        return all.open(name)
                .thenApply(
                        export -> {
                            // First, so that a change of the rule either is seen here, or finds the
                            // client.
                            rule.entered(volumeOf(name));
                            if (!admits(export.description())) {
                                export.leave();
                                throw new MirachException(
                                        ErrorCode.NO_SUCH_VOLUME,
                                        "no export is named '" + name + "'");
                            }
                            return export;
                        });
    }
}
