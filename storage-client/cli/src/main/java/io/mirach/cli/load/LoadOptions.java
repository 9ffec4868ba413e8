package io.mirach.cli.load;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.mirach.cli.CliContext;
import io.mirach.cli.ClusterChoice;
import io.mirach.cli.MirachCommand;
import io.mirach.cli.TemporaryLogin;
import io.mirach.cli.TimeSpan;
import io.mirach.model.trust.Role;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** What commands share that look at the load over an interval. */
final class LoadOptions {
    /** How an answer is shown. */
    enum Output {
        TABLE,
        JSON
    }

    @Spec(Spec.Target.MIXEE)
    CommandSpec mixee;

    @Option(
            names = "--endpoint",
            paramLabel = "NODES",
            description = "The nodes' HTTP addresses, or unix:PATH; see 'mirach --help'.")
    Optional<String> endpoint = Optional.empty();

    @Option(
            names = {"-o", "--output"},
            paramLabel = "FORMAT",
            defaultValue = "table",
            description = "The output format: table or json. Default: ${DEFAULT-VALUE}.")
    Output output;

    CliContext context() {
        return MirachCommand.contextOf(mixee);
    }

    TemporaryLogin login() {
        return new TemporaryLogin(
                new ClusterChoice(context(), endpoint), Role.VIEWER, mixee.commandLine().getErr());
    }

    static Duration interval(String text) {
        Duration interval = TimeSpan.parseSeconds("--interval", text);
        if (interval.isZero()) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT, "--interval: must be longer than nothing");
        }
        return interval;
    }

    static String json(Object answer) {
        try {
            return Json.mapper().writerWithDefaultPrettyPrinter().writeValueAsString(answer);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("cannot write " + answer, e);
        }
    }

    /** {@code 0.31 ms}, {@code 4.2 ms}, {@code 120 ms}, {@code 1.5 s}. */
    static String time(double ms) {
        if (ms >= 999.5) {
            return String.format(Locale.ROOT, "%.1f s", ms / 1000);
        }
        String format = ms >= 9.95 ? "%.0f ms" : ms >= 0.995 ? "%.1f ms" : "%.2f ms";
        return String.format(Locale.ROOT, format, ms);
    }
}
