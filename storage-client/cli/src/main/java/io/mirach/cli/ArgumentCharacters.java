package io.mirach.cli;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.RunLast;

/**
 * Sees to it that no damaged argument is taken for what was typed: Java puts this sign in the place
 * of bytes that are no characters in the locale's encoding.
 */
final class ArgumentCharacters {
    private static final char NO_CHARACTER = '\ufffd';

    private ArgumentCharacters() {}

    /** Runs the command, unless an argument is damaged. */
    static int runUndamaged(ParseResult parsed) {
        for (String argument : parsed.originalArgs()) {
            if (argument.indexOf(NO_CHARACTER) >= 0) {
                String why =
                        "'%s' holds bytes that are no characters in %s"
                                .formatted(argument, System.getProperty("sun.jnu.encoding"));
                throw new ParameterException(
                        parsed.commandSpec().commandLine(),
                        why,
                        new MirachException(ErrorCode.INVALID_ARGUMENT, why)
                                .withRemedy("write it in UTF-8"));
            }
        }
        return new RunLast().execute(parsed);
    }
}
