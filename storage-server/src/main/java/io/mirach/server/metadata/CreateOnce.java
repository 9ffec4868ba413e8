package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.protocol.ErrorCode;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;

/**
 * A creation that takes effect once for its key; a repetition gets the first one's reply. One that
 * is refused leaves no receipt, so it may be tried again.
 *
 * @param request see {@link Receipt#request}
 * @param receiptsKept how many stay; the oldest go
 */
public record CreateOnce(String key, String request, int receiptsKept, MetaCommand creation)
        implements MetaCommand {
    @Override
    public int level() {
        return Math.max(1, creation.level());
    }

    @Override
    public MetaTransition apply(MetaState state, ClusterImage image) {
        Receipt known = state.receipts().get(key);
        if (known != null) {
            return new MetaTransition(state, known.answer(request));
        }
        MetaTransition created = creation.apply(state, image);
        MetaReply reply = created.reply();
        if (reply.code() != ErrorCode.OK) {
            return created;
        }
        Map<String, Receipt> receipts = new HashMap<>(state.receipts());
        receipts.put(key, new Receipt(request, reply.id(), reply.mapVersion()));
        Comparator<String> byAge =
                Comparator.<String>comparingLong(each -> receipts.get(each).mapVersion())
                        .thenComparing(Comparator.naturalOrder());
        while (receipts.size() > receiptsKept) {
            receipts.remove(Collections.min(receipts.keySet(), byAge));
        }
        return new MetaTransition(
                created.next().with(Collections.unmodifiableMap(receipts)), reply);
    }
}
