package io.mirach.server.metadata;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * What a change of the cluster map ends with: the same on every replica.
 *
 * @param mapVersion the version at which the change, or what it found, is visible
 * @param id the id that was drawn or found (a volume's, an epoch); 0 if none
 */
public record MetaReply(ErrorCode code, String detail, String remedy, long mapVersion, long id) {
    public MetaReply {
        Objects.requireNonNull(code, "code");
        Objects.requireNonNull(detail, "detail");
        Objects.requireNonNull(remedy, "remedy");
    }

    static MetaReply ok(long mapVersion, long id) {
        return new MetaReply(ErrorCode.OK, "", "", mapVersion, id);
    }

    static MetaReply refused(ErrorCode code, String detail, long mapVersion) {
        return new MetaReply(code, detail, "", mapVersion, 0);
    }

    MetaReply withRemedy(String whatToDo) {
        return new MetaReply(code, detail, whatToDo, mapVersion, id);
    }

    /** This reply if it is a success; throws what it refuses with otherwise. */
    public MetaReply orThrow() {
        return orThrow((why, text) -> new MirachException(why, text, new RefusedByState()));
    }

    /** The same for a reply that comes from no entry. */
    public MetaReply orThrowUnlogged() {
        return orThrow(MirachException::new);
    }

    private MetaReply orThrow(BiFunction<ErrorCode, String, MirachException> failure) {
        if (code != ErrorCode.OK) {
            MirachException refusal = failure.apply(code, detail);
            throw remedy.isEmpty() ? refusal : refusal.withRemedy(remedy);
        }
        return this;
    }

    /** Whether a failure stems from {@link #orThrow}: then its entry has made the audit record. */
    public static boolean isLogged(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .anyMatch(RefusedByState.class::isInstance);
    }

    private static final class RefusedByState extends Exception {
        private static final long serialVersionUID = 1;

        RefusedByState() {
            super("refused where it was applied", null, false, false);
        }
    }
}
