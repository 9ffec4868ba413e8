package io.mirach.server.metadata;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.model.ClusterImage;
import io.mirach.protocol.ErrorCode;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A creation that takes effect once for its key; a repetition gets the first one's reply. One that
 * is refused leaves no receipt, so it may be tried again.
 *
 * @param request see {@link Receipt#request}
 * @param receiptsKept how many stay; the oldest go
 * @param kind see {@link Receipt#kind}
 */
public record CreateOnce(
        String key,
        String request,
        int receiptsKept,
        MetaCommand creation,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Receipt.Kind> kind)
        implements MetaCommand {
    private static final Pattern KEY = Pattern.compile("[ -~]{1,255}");

    /** Whether it has 1 to 255 printable ASCII characters. */
    public static boolean isKey(String text) {
        return KEY.matcher(text).matches();
    }

    @Override
    public int level() {
        return creation.level();
    }

    @Override
    public MetaTransition apply(MetaState state, ClusterImage image) {
        if (!isKey(key) || receiptsKept < 1) {
            return MetaTransition.refuse(
                    state, ErrorCode.INVALID_ARGUMENT, "no receipt can be kept under this key");
        }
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
        receipts.put(key, new Receipt(request, reply.id(), reply.mapVersion(), kind));
        Comparator<String> byAge =
                Comparator.<String>comparingLong(each -> receipts.get(each).mapVersion())
                        .thenComparing(Comparator.naturalOrder());
        while (receipts.size() > receiptsKept) {
            receipts.remove(Collections.min(receipts.keySet(), byAge));
        }
        return new MetaTransition(
                created.next().with(Collections.unmodifiableMap(receipts)), reply);
    }

    @Override
    public String described() {
        return creation.described();
    }
}
