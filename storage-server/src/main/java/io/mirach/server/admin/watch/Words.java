package io.mirach.server.admin.watch;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** What somebody searches for: each word must be somewhere, in any case. */
public record Words(List<String> all) {
    private static final int MAX_WORDS = 16;

    public static Words of(String text) {
        List<String> words =
                Stream.of(text.toLowerCase(Locale.ROOT).split("\\s+"))
                        .filter(word -> !word.isEmpty())
                        .toList();
        if (words.size() > MAX_WORDS) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT, "q: at most " + MAX_WORDS + " words");
        }
        return new Words(words);
    }

    public boolean areIn(Supplier<String> text) {
        return all.isEmpty()
                || all.stream().allMatch(text.get().toLowerCase(Locale.ROOT)::contains);
    }
}
