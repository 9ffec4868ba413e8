package io.mirach.server;

import java.util.List;
import java.util.stream.LongStream;

/** The seeds of a model test. {@code -Dmirach.seed=N} runs that one instead. */
public final class Seeds {
    private Seeds() {}

    /** From 1 to {@code count}, and some more. */
    public static List<Long> upTo(int count, long... more) {
        Long given = Long.getLong("mirach.seed");
        return given != null
                ? List.of(given)
                : LongStream.concat(LongStream.rangeClosed(1, count), LongStream.of(more))
                        .boxed()
                        .toList();
    }
}
