package io.mirach.testing;

/** How much a heavy unit test does. The quick run sets {@code mirach.seed}; CI does not. */
public final class Rounds {
    private Rounds() {}

    /**
     * Not for the length of a history that depends on {@code mirach.seed}: that property must
     * replay what failed in CI.
     */
    public static int of(int inCi, int inQuickRun) {
        return System.getProperty("mirach.seed") == null ? inCi : inQuickRun;
    }
}
