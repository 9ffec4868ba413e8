package io.mirach.nbd;

import java.util.Iterator;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * What an NBD server offers. Called on event loops: thread-safe, and never blocks. Only {@link
 * #open} may attach.
 */
public interface ExportCatalog {
    /**
     * A part of what LIST shows.
     *
     * @param exports in the order shown; asked for bit by bit, on one thread
     * @param next where the list goes on; empty at its end
     */
    record Page(Iterator<ExportDescription> exports, Optional<String> next) {
        /** A list that is at hand as a whole. */
        public static CompletableFuture<Page> only(Iterator<ExportDescription> exports) {
            return CompletableFuture.completedFuture(new Page(exports, Optional.empty()));
        }
    }

    /**
     * What LIST shows. Fails as {@link #describe} does.
     *
     * @param after {@link Page#next} of the page before; empty for the first
     */
    CompletableFuture<Page> list(String after);

    /**
     * What INFO tells; empty if a client could not open an export of that name now. Fails with
     * {@link io.mirach.protocol.MirachException} when that cannot be told.
     */
    CompletableFuture<Optional<ExportDescription>> describe(String name);

    /**
     * As {@link #describe}, with what the export can be compared with.
     *
     * @param newest whether every snapshot that was taken before the call is to be among them: to
     *     be asked for when a client wants to compare with one that is not known
     */
    default CompletableFuture<Optional<ExportDescription>> describeWithBitmaps(
            String name, boolean newest) {
        return describe(name);
    }

    /**
     * Opens an export for one session, which calls {@link NbdExport#leave} exactly once when it has
     * ended, also when it ended while this was under way. Fails with {@link
     * io.mirach.protocol.MirachException}: NO_SUCH_VOLUME, VOLUME_IN_USE, SHUTTING_DOWN, ...; its
     * detail is shown to the client.
     */
    CompletableFuture<NbdExport> open(String name);
}
