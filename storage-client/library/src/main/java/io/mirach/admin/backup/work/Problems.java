package io.mirach.admin.backup.work;

import io.mirach.model.backup.Problem;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.stream.Stream;

/** Failures as workers tell them, and back. */
public final class Problems {
    /** The command line knows such a restore by this. */
    public static final Problem SUSPENDED_RESTORE =
            new Problem(
                    ErrorCode.CONFLICT.name(),
                    "the meta group was recovered, so it is not known whether this restore was done",
                    "cancel it, which opens the volume as it is; unless that was in use, delete it and restore again");

    private Problems() {}

    public static Problem of(MirachException failure) {
        return new Problem(
                failure.code().name(), String.valueOf(failure.getMessage()), failure.remedy());
    }

    public static MirachException thrown(Problem problem) {
        ErrorCode code =
                Stream.of(ErrorCode.values())
                        .filter(
                                known ->
                                        known != ErrorCode.OK
                                                && known.name().equals(problem.code()))
                        .findFirst()
                        .orElse(ErrorCode.INTERNAL);
        return new MirachException(code, problem.message()).withRemedy(problem.remedy());
    }

    /** Why a standby cannot follow its source any more. */
    public static Problem stalled(String why) {
        return new Problem(
                ErrorCode.CONFLICT.name(),
                why,
                "to follow again, run 'mirach standby stop', then 'mirach standby create --fail-back'");
    }
}
