package io.mirach.cli.backup;

import io.mirach.model.VolumeName;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.function.Supplier;

/** Turns what is wrong with arguments into a wrong usage. */
final class Arguments {
    private Arguments() {}

    static <T> T checked(Supplier<T> request) {
        try {
            return request.get();
        } catch (IllegalArgumentException e) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT, String.valueOf(e.getMessage()), e);
        }
    }

    static String name(String name) {
        return checked(() -> VolumeName.check(name));
    }

    static void require(boolean holds, String otherwise, String remedy) {
        if (!holds) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, otherwise).withRemedy(remedy);
        }
    }

    /** Whether a store is given by its place, not by its name. */
    static boolean isAddress(String store) {
        return store.contains("/");
    }
}
