package io.mirach.cli;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLGenerator;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.command.ExitCode;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * A command that shows something and changes nothing.
 *
 * @param <T> what the admin API answers
 */
public abstract class ReadCommand<T> implements Callable<Integer> {
    private static final String CLEAR_SCREEN = "\033[H\033[2J";

    @Spec protected CommandSpec spec;

    @Mixin protected ApiOptions api;

    @Option(
            names = {"-o", "--output"},
            paramLabel = "FORMAT",
            defaultValue = "table",
            description = "The output format: table, json or yaml. Default: ${DEFAULT-VALUE}.")
    Output output;

    @Option(
            names = {"-w", "--watch"},
            paramLabel = "TIME",
            arity = "0..1",
            fallbackValue = "2s",
            description =
                    "Refresh until Ctrl-C, every 2 seconds or at the given interval, such"
                            + " as 10s. A plain number means seconds.")
    Optional<String> watch = Optional.empty();

    /** The call that {@code --curl} prints. */
    protected abstract AdminCall request();

    protected abstract T fetch(AdminClient client) throws InterruptedException;

    protected abstract void print(T answer, PrintWriter out);

    /** How to get the answer, if these arguments need no cluster. */
    protected Optional<Supplier<T>> withoutCluster() {
        return Optional.empty();
    }

    /** Shows what is known although no meta leader answers. The command fails afterwards. */
    protected void showWithoutLeader(AdminClient client, PrintWriter out) {}

    /** What to exit with when the answer came. */
    protected ExitCode exitCode(T answer) {
        return ExitCode.OK;
    }

    /** A table may show more than the answer that JSON and YAML give. */
    protected final boolean showsTable() {
        return output == Output.TABLE;
    }

    protected final long nowMs() {
        return MirachCommand.contextOf(spec).clock().currentTimeMs();
    }

    @Override
    public final Integer call() throws InterruptedException {
        PrintWriter out = spec.commandLine().getOut();
        Duration interval =
                watch.map(text -> TimeSpan.parseSeconds("--watch", text)).orElse(Duration.ZERO);
        AdminCall call = request();
        Optional<Supplier<T>> alone = withoutCluster();
        if (alone.isPresent()) {
            if (api.curl || watch.isPresent()) {
                throw new MirachException(
                        ErrorCode.INVALID_ARGUMENT, "--curl and --watch need a cluster");
            }
            show(alone.get().get(), out);
            return ExitCode.OK.number();
        }
        if (api.curl) {
            out.println(ApiOptions.asCurl(api.choice(), call));
            out.flush();
            return ExitCode.OK.number();
        }
        AdminClient client = api.client();
        if (!interval.isZero()) {
            watch(client, interval, out);
            return ExitCode.OK.number();
        }
        return once(client, out).number();
    }

    ExitCode once(AdminClient client, PrintWriter out) throws InterruptedException {
        T answer = fetchOrExplain(client, out);
        show(answer, out);
        return exitCode(answer);
    }

    private T fetchOrExplain(AdminClient client, PrintWriter out) throws InterruptedException {
        try {
            return fetch(client.forOneTask());
        } catch (MirachException e) {
            if (e.code() == ErrorCode.NOT_READY) {
                try {
                    showWithoutLeader(client, out);
                } catch (MirachException also) {
                    e.addSuppressed(also);
                }
            }
            throw e;
        }
    }

    /** Ends by Ctrl-C, when the thread is interrupted, or when nobody reads it any more. */
    private void watch(AdminClient client, Duration interval, PrintWriter out)
            throws InterruptedException {
        CliContext context = MirachCommand.contextOf(spec);
        while (true) {
            StringWriter screen = new StringWriter();
            PrintWriter page = new LineWriter(new PrintWriter(screen));
            try {
                show(fetchOrExplain(client, page), page);
            } catch (MirachException e) {
                // The one who watches wants to see it come back.
                MirachCli.printError(page, e.code().name(), e.getMessage());
                MirachCli.printRemedy(page, e.remedy());
                page.flush();
            }
            out.print(context.terminal() ? CLEAR_SCREEN + screen : screen + "\n");
            if (out.checkError()) {
                return;
            }
            context.clock().pause(interval);
        }
    }

    protected final void show(T answer, PrintWriter out) {
        show(answer, () -> print(answer, out), out);
    }

    /** Shows any answer in the format that was asked for. */
    protected final void show(Object answer, Runnable asTable, PrintWriter out) {
        output.show(answer, asTable, out);
    }

    static String json(Object answer) {
        try {
            return Json.mapper().writerWithDefaultPrettyPrinter().writeValueAsString(answer);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("cannot write " + answer, e);
        }
    }

    static String yaml(Object answer) {
        YAMLMapper yaml =
                YAMLMapper.builder()
                        .disable(YAMLGenerator.Feature.WRITE_DOC_START_MARKER)
                        .enable(YAMLGenerator.Feature.MINIMIZE_QUOTES)
                        .build();
        JsonNode tree = Json.mapper().valueToTree(answer);
        try {
            return yaml.writeValueAsString(tree);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("cannot write " + answer, e);
        }
    }
}
