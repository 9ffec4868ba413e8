package io.mirach.server.transport;

import io.mirach.protocol.MirachException;
import io.mirach.protocol.cluster.Hello;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A node that refuses a key names the generation of its meta group. A former member that was
 * replaced has no other way to learn of a recovery. A refusal carries only text.
 */
public final class GenerationNotice {
    // Released nodes parse it, so it never changes.
    private static final String WORDS = "; the meta group was recovered, as generation ";
    private static final Pattern TOLD = Pattern.compile(WORDS + "([0-9]{1,18})");

    private GenerationNotice() {}

    static MirachException added(MirachException refusal, Hello ours, Hello theirs) {
        return ours.metaGeneration()
                .filter(any -> theirs.token().isEmpty())
                .map(
                        number ->
                                new MirachException(
                                                refusal.code(),
                                                refusal.getMessage() + WORDS + number)
                                        .withRemedy(refusal.remedy()))
                .orElse(refusal);
    }

    /** The generation that the failure of a request names. */
    public static Optional<Long> in(Throwable failure) {
        return TOLD.matcher(String.valueOf(failure.getMessage()))
                .results()
                .findFirst()
                .map(found -> Long.parseLong(found.group(1)));
    }
}
