package io.mirach.nbd;

import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.MirachException;
import java.util.Iterator;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * The answer to one LIST. It goes out in steps, as the client takes it, so that it holds no more
 * memory and no more of the event loop's time at once when there are a million exports.
 */
// Confined to the session's event loop.
final class ExportListing {
    private static final int STEP_EXPORTS = 256;

    private final ExportCatalog catalog;
    private final OptionReplies replies;
    private CompletableFuture<ExportCatalog.Page> page;

    ExportListing(ExportCatalog catalog, OptionReplies replies) {
        this.catalog = catalog;
        this.replies = replies;
        this.page = catalog.list("");
    }

    /** Ends when the next step can be written. */
    CompletableFuture<?> ready() {
        return page;
    }

    /** Writes the next ones, then the end if these were the last; returns whether they were. */
    boolean writeStep() {
        ExportCatalog.Page current;
        try {
            current = page.join();
        } catch (CompletionException failure) {
            MirachException cause = FutureFailure.named(failure);
            replies.error(
                    NbdProtocol.OPT_LIST, OptionReplies.errorOf(cause.code()), cause.toString());
            return true;
        }
        Iterator<ExportDescription> exports = current.exports();
        for (int i = 0; i < STEP_EXPORTS && exports.hasNext(); i++) {
            replies.server(NbdProtocol.OPT_LIST, exports.next());
        }
        if (exports.hasNext()) {
            return false;
        }
        if (current.next().isPresent()) {
            page = catalog.list(current.next().get());
            return false;
        }
        replies.ack(NbdProtocol.OPT_LIST);
        return true;
    }
}
