package io.mirach.protocol.cluster;

import io.mirach.model.Printable;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The request COMPLAIN.
 *
 * @param unreachable native addresses to which the gateway has got no data for {@link #AFTER_MS}
 */
@NullMarked
public record Complaint(String gateway, List<String> unreachable) {
    public static final long AFTER_MS = 1_500;

    public Complaint {
        Printable.check("a gateway's name", gateway, RegisterGateway.MAX_NAME_CHARS);
        unreachable = new Stalls(List.of(), unreachable, List.of()).unreachable();
    }
}
