package io.mirach.nbd;

import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** The options about metadata contexts: what there is to tell, and what of it the client wants. */
// Confined to the session's event loop.
final class ContextOptions {
    /** Each BLOCK_STATUS asks for every one of them. */
    private static final int MAX_SELECTED = 64;

    private record Selection(String export, List<MetaContext> contexts) {}

    private static final Selection NOTHING = new Selection("", List.of());

    /** Goes on with what the catalog answers; further options wait. */
    interface Lookup {
        void await(
                String name,
                CompletableFuture<Optional<ExportDescription>> answer,
                Consumer<Optional<ExportDescription>> then);
    }

    private final ExportCatalog catalog;
    private final OptionReplies replies;
    private final Lookup lookup;

    /** What was selected last, and for which export. */
    private Selection selection = NOTHING;

    ContextOptions(ExportCatalog catalog, OptionReplies replies, Lookup lookup) {
        this.catalog = catalog;
        this.replies = replies;
        this.lookup = lookup;
    }

    /** What the client selected of an export. */
    List<MetaContext> selectedOf(String export) {
        return selection.export().equals(export) ? selection.contexts() : List.of();
    }

    /**
     * Answers LIST_META_CONTEXT or SET_META_CONTEXT.
     *
     * @param chunks whether replies in chunks are agreed, which a selection needs
     */
    void answer(int option, ByteBuf body, boolean chunks) {
        if (option == NbdProtocol.OPT_SET_META_CONTEXT) {
            // A new selection replaces the old one even when it fails.
            selection = NOTHING;
        }
        Optional<OptionRequest.MetaContext> parsed = OptionRequest.parseMetaContext(body);
        if (parsed.isEmpty()) {
            replies.invalid(option, "malformed export name or queries");
        } else if (!chunks && option == NbdProtocol.OPT_SET_META_CONTEXT) {
            replies.invalid(option, "metadata contexts need structured replies");
        } else {
            lookUp(option, parsed.get().exportName(), new ContextQueries(parsed.get().queries()));
        }
    }

    private void lookUp(int option, String name, ContextQueries queries) {
        if (!queries.concernBitmaps()) {
            lookup.await(
                    name, catalog.describe(name), export -> tell(option, name, export, queries));
            return;
        }
        lookup.await(
                name,
                catalog.describeWithBitmaps(name, false),
                export -> {
                    if (export.isPresent() && queries.lackIn(export.get())) {
                        lookup.await(
                                name,
                                catalog.describeWithBitmaps(name, true),
                                newest -> tell(option, name, newest, queries));
                    } else {
                        tell(option, name, export, queries);
                    }
                });
    }

    private void tell(
            int option, String name, Optional<ExportDescription> export, ContextQueries queries) {
        if (export.isEmpty()) {
            replies.unknownExport(option, name);
            return;
        }
        boolean set = option == NbdProtocol.OPT_SET_META_CONTEXT;
        List<MetaContext> contexts =
                set ? queries.selected(export.get()) : queries.listed(export.get());
        if (set && contexts.size() > MAX_SELECTED) {
            replies.error(
                    option,
                    NbdProtocol.REP_ERR_TOO_BIG,
                    "at most " + MAX_SELECTED + " metadata contexts can be selected");
            return;
        }
        if (set) {
            selection = new Selection(name, contexts);
        }
        for (int i = 0; i < contexts.size(); i++) {
            replies.metaContext(option, set ? i + 1 : 0, contexts.get(i).name());
        }
        replies.ack(option);
    }
}
