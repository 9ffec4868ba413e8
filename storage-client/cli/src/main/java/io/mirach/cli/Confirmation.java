package io.mirach.cli;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.BufferedReader;
import java.io.Console;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;

/** Asks the user before a change that cannot be undone. */
public final class Confirmation {
    private Confirmation() {}

    /**
     * Fails with INVALID_ARGUMENT unless the user types the word.
     *
     * @param what is going to happen, in printable sentences
     */
    public static void require(CliContext context, PrintWriter err, String what, String word) {
        err.print(what + " Type " + word + " to go on: ");
        err.flush();
        String answer;
        try {
            // After a prompt for a secret, the console holds what was typed ahead.
            Console console = System.console();
            answer =
                    context.terminal() && console != null
                            ? console.readLine()
                            // Not closed: it is the process's.
                            : new BufferedReader(
                                            new InputStreamReader(
                                                    context.input(), StandardCharsets.UTF_8))
                                    .readLine();
        } catch (IOException e) {
            answer = null;
        }
        if (answer == null || !answer.strip().equals(word)) {
            err.println();
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT, "not confirmed: nothing is changed")
                    .withRemedy("answer '" + word + "', or give --yes");
        }
    }
}
