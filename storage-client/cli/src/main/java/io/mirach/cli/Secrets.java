package io.mirach.cli;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.ByteArrayOutputStream;
import java.io.Console;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Model.CommandSpec;

/** Keeps secrets out of arguments, which other users and the shell's history see. */
@NullMarked
public final class Secrets {
    private static final int MAX_BYTES = 64 << 10;

    private Secrets() {}

    /**
     * Prompts without an echo at a terminal, and else takes one line of standard input. Fails with
     * INVALID_ARGUMENT if that is empty.
     *
     * @param what such as "join token"
     */
    public static String ask(CommandSpec spec, String what) {
        CliContext context = MirachCommand.contextOf(spec);
        Console console = System.console();
        String secret;
        if (context.terminal() && console != null) {
            char[] typed = console.readPassword("%s: ", what);
            secret = typed == null ? "" : new String(typed);
        } else {
            PrintWriter err = spec.commandLine().getErr();
            err.println("reading the " + what + " from standard input");
            err.flush();
            secret = line(context.input());
        }
        if (secret.isEmpty()) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, "the " + what + " is empty")
                    .withRemedy("paste it at the prompt, or give it on standard input");
        }
        return secret;
    }

    /** Reads no further: the next line may answer another question. */
    private static String line(InputStream in) {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        try {
            for (int next = in.read(); next >= 0 && next != '\n'; next = in.read()) {
                line.write(next);
                if (line.size() > MAX_BYTES) {
                    throw new IOException("a line has more than " + MAX_BYTES + " bytes");
                }
            }
        } catch (IOException e) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT, "cannot read standard input: " + e.getMessage(), e);
        }
        return line.toString(StandardCharsets.UTF_8).replaceFirst("\r\\z", "");
    }

    /**
     * Prints the command that takes one of the tokens. A person gets them apart, to paste at the
     * command's prompt. A script gets a whole command for each.
     */
    public static void printCommand(CommandSpec spec, String command, Collection<String> tokens) {
        PrintWriter out = spec.commandLine().getOut();
        if (!MirachCommand.contextOf(spec).terminal()) {
            tokens.forEach(token -> out.println(command + " " + token));
        } else if (!tokens.isEmpty()) {
            out.println(command);
            out.println("At its prompt, paste " + (tokens.size() == 1 ? "this:" : "one of these:"));
            tokens.forEach(out::println);
        }
        out.flush();
    }
}
