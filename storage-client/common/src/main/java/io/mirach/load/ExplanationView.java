package io.mirach.load;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import io.mirach.model.SlowRequest;
import java.util.List;

/**
 * Where the time of a volume's requests went in the last 10 s, as the nodes see it.
 *
 * @param hints what can be done about it
 * @param missing nodes whose part is not in it
 * @param slowRequests of the last hour, by the gateways that have the volume; newest first
 */
public record ExplanationView(
        String volume,
        TimeSpent writes,
        TimeSpent reads,
        List<String> hints,
        List<String> missing,
        @JsonSetter(nulls = Nulls.AS_EMPTY) List<Slow> slowRequests) {
    /**
     * @param waited where its time went, in words
     */
    public record Slow(String gateway, SlowRequest request, String waited) {}
}
