package io.mirach.cli;

import java.io.Console;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;

/**
 * What the CLI takes from its surroundings.
 *
 * @param environment environment variables
 * @param home the user's home folder
 * @param terminal whether standard output is a terminal
 * @param input where answers to questions come from
 */
public record CliContext(
        Map<String, String> environment,
        Path home,
        boolean terminal,
        CliClock clock,
        InputStream input) {
    /** Names the nodes when {@code --endpoint} is not given. */
    public static final String ENDPOINT_VARIABLE = "MIRACH_ENDPOINT";

    public CliContext {
        environment = Map.copyOf(environment);
        Objects.requireNonNull(home, "home");
        Objects.requireNonNull(clock, "clock");
        Objects.requireNonNull(input, "input");
    }

    /** This process's own surroundings. */
    public static CliContext ofProcess() {
        return new CliContext(
                System.getenv(),
                homeOf(System.getenv(), System.getProperty("user.home")),
                hasTerminal() && System.getenv("TERM") != null,
                CliClock.system(),
                System.in);
    }

    /** Java 22 to 24 have a console also if the output goes to a pipe. */
    private static boolean hasTerminal() {
        Console console = System.console();
        try {
            return console != null
                    && (Boolean) Console.class.getMethod("isTerminal").invoke(console);
        } catch (ReflectiveOperationException beforeJava22) {
            return true;
        }
    }

    /**
     * What a shell means by {@code ~}.
     *
     * @param ofAccount "?" for a user that has no name, as is usual in containers
     */
    static Path homeOf(Map<String, String> environment, String ofAccount) {
        String home = environment.getOrDefault("HOME", "");
        if (!home.isEmpty()) {
            return Path.of(home);
        }
        return Path.of(ofAccount.equals("?") ? "/" : ofAccount);
    }

    /** {@code ${XDG_STATE_HOME:-~/.local/state}/mirach/dev}: where {@code mirach dev} keeps all. */
    public Path devFolder() {
        String state = environment.getOrDefault("XDG_STATE_HOME", "");
        Path base = state.isEmpty() ? home.resolve(".local").resolve("state") : Path.of(state);
        return base.resolve("mirach").resolve("dev");
    }
}
