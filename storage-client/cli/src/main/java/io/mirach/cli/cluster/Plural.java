package io.mirach.cli.cluster;

/** Words a count: "1 replica", "2 replicas". */
final class Plural {
    private Plural() {}

    /** {@code noun} is a singular whose plural adds an "s". */
    static String of(long count, String noun) {
        return count + " " + noun + (count == 1 ? "" : "s");
    }
}
