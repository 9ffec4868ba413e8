package io.mirach.cli;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.command.ExitCode;
import io.mirach.model.Printable;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** A command that changes the cluster. Progress goes to standard error, the result to output. */
public abstract class ChangeCommand implements Callable<Integer> {
    @Spec protected CommandSpec spec;

    @Mixin protected ApiOptions api;

    @Option(
            names = "--dry-run",
            description =
                    "Validate the request against the cluster and show what would happen,"
                            + " without changing anything.")
    public boolean dryRun;

    /** The calls that {@code --curl} prints: what the command sends if nothing is in its way. */
    protected abstract List<AdminCall> requests();

    /**
     * The changes that {@link #change} would send now. It looks up and refuses what that does
     * before it sends them.
     */
    protected List<AdminCall> changes(AdminClient client) {
        return requests().stream().filter(call -> !call.isRead()).toList();
    }

    /** Says what would be done. It checks only what the cluster's dry run cannot. */
    protected abstract String check(AdminClient client);

    /** Fails as the change would, and changes nothing. */
    protected final void requireAccepted(AdminClient client) {
        client.calls().dryRun(changes(client));
    }

    /** Whether the dry run is also a report for those who may only read. */
    protected boolean dryRunIsReport() {
        return false;
    }

    private void checkDryRun(AdminClient client) {
        boolean report = dryRunIsReport();
        try {
            requireAccepted(client);
        } catch (MirachException e) {
            if (!report || e.code() != ErrorCode.FORBIDDEN) {
                throw e;
            }

            PrintWriter err = spec.commandLine().getErr();
            err.println(
                    Printable.line("warning: the change needs another role: " + e.getMessage()));
            err.flush();
        }
    }

    /** Makes the change and waits until it has taken effect. */
    protected abstract void change(AdminClient client, PrintWriter out) throws InterruptedException;

    /** Whether it goes to the admin socket, whatever ports of nodes are known. */
    protected boolean isForThisNode() {
        return false;
    }

    /** Whether {@link #check} words several lines. It must then escape any free text in them. */
    protected boolean plansInLines() {
        return false;
    }

    private String printable(String plan) {
        return plansInLines() ? Printable.lines(plan) : Printable.line(plan);
    }

    private static final String ORDER_STANDS =
            "a request that was sent may still take effect; see 'mirach status'";

    private Optional<OrderlyEnd> end = Optional.empty();

    @Override
    public Integer call() throws InterruptedException {
        PrintWriter out = spec.commandLine().getOut();
        // Made first, so that a wrong argument is told before a missing cluster.
        List<AdminCall> calls = requests();
        ClusterChoice choice = isForThisNode() ? api.choice().ofThisNode() : api.choice();
        if (api.curl) {
            calls.forEach(call -> out.println(ApiOptions.asCurl(choice, call)));
        } else if (dryRun) {
            AdminClient client = taskClient(choice);
            checkDryRun(client);
            String plan = "would " + check(client) + "; nothing is changed (--dry-run)";
            printable(plan).lines().forEach(out::println);
        } else {
            OrderlyEnd orderly =
                    OrderlyEnd.atOnce(spec.commandLine().getErr()).leaves(ORDER_STANDS);
            end = Optional.of(orderly);
            orderly.during(
                    () -> {
                        change(taskClient(choice), out);
                        return ExitCode.OK;
                    });
        }
        out.flush();
        return ExitCode.OK.number();
    }

    /** What Ctrl-C or SIGTERM would leave from now on, for the user. */
    protected final void leaves(String what) {
        end.ifPresent(orderly -> orderly.leaves(what));
    }

    protected final Progress progress() {
        return new Progress(spec.commandLine().getErr(), MirachCommand.contextOf(spec).clock());
    }

    /**
     * Goes on only if the user types the word.
     *
     * @param what is going to happen, as whole sentences
     */
    protected final void confirm(String what, String word) {
        leaves("nothing is changed");
        Confirmation.require(
                MirachCommand.contextOf(spec), spec.commandLine().getErr(), printable(what), word);
        leaves(ORDER_STANDS);
    }

    /** For a change that destroys data for good. Asks only at a terminal, so that scripts go on. */
    protected final void confirmLoss(AdminClient client, boolean yes) {
        if (!yes && MirachCommand.contextOf(spec).terminal()) {
            confirm("This will " + check(client) + ". That cannot be undone.", "yes");
        }
    }

    protected static MirachException timedOut(String what, Duration limit) {
        return new MirachException(ErrorCode.TIMEOUT, what + " within " + limit.toSeconds() + " s")
                .withRemedy(
                        "see 'mirach status'; the request was accepted, so it may still complete");
    }

    private AdminClient taskClient(ClusterChoice choice) {
        return (isForThisNode() ? choice.client() : api.client()).forOneTask();
    }
}
