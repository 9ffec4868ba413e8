package io.mirach.load;

import java.util.List;

/**
 * Where the time of a volume's requests went in the last 10 s, as the nodes see it.
 *
 * @param hints what can be done about it
 * @param missing nodes whose part is not in it
 */
public record ExplanationView(
        String volume,
        TimeSpent writes,
        TimeSpent reads,
        List<String> hints,
        List<String> missing) {}
