package io.mirach.cli.cluster;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.alert.AlertCalls;
import io.mirach.admin.alert.AlertTargetView;
import io.mirach.admin.alert.AlertTargetView.TestState;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.ReadCommand;
import io.mirach.cli.Table;
import io.mirach.cli.Wording;
import io.mirach.model.Printable;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code mirach alert}. */
@NullMarked
@Command(
        name = "alert",
        description = {"Send changes of health by mail or to a webhook.", "See docs/alerts.md."},
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            AlertAddCommands.class,
            AlertCommands.Ls.class,
            AlertCommands.Test.class,
            AlertCommands.Remove.class
        })
public final class AlertCommands {
    @Command(
            name = "ls",
            description = "List the alert targets. Passwords and URLs are never shown.",
            footer = {"", "Examples:", "  mirach alert ls"})
    static final class Ls extends ReadCommand<List<AlertTargetView>> {
        @Override
        protected AdminCall request() {
            return AdminCall.get(AlertCalls.TARGETS);
        }

        @Override
        protected List<AlertTargetView> fetch(AdminClient client) {
            return client.calls().all(AlertCalls.TARGETS, AlertTargetView.class);
        }

        @Override
        protected void print(List<AlertTargetView> targets, PrintWriter out) {
            Table table = new Table("NAME", "TO", "HEARTBEAT", "LAST ALERT", "FAILURE");
            for (AlertTargetView target : targets) {
                table.row(
                        target.name(),
                        target.destination(),
                        target.heartbeat() ? "yes" : "no",
                        target.lastSentMs()
                                .map(atMs -> Wording.age(Math.max(0, nowMs() - atMs)) + " ago")
                                .orElse(""),
                        target.failure().or(() -> failedTest(target)).orElse(""));
            }
            table.print(out, "");
        }
    }

    @Command(
            name = "test",
            description = "Have each member of the metadata group send a test message.",
            footer = {"", "Examples:", "  mirach alert test mail"})
    static final class Test extends ChangeCommand {
        @Parameters(paramLabel = "NAME", description = "The alert target's name.")
        String name = "";

        @Override
        protected List<AdminCall> requests() {
            return List.of(AlertCalls.test(name));
        }

        @Override
        protected String check(AdminClient client) {
            return "send test messages to alert target " + name;
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) {
            test(client, name, out);
        }
    }

    @Command(
            name = "rm",
            description = "Remove an alert target.",
            footer = {"", "Examples:", "  mirach alert rm webhook"})
    static final class Remove extends ChangeCommand {
        @Parameters(paramLabel = "NAME", description = "The alert target's name.")
        String name = "";

        @Override
        protected List<AdminCall> requests() {
            return List.of(AlertCalls.remove(name));
        }

        @Override
        protected String check(AdminClient client) {
            return "remove alert target " + name;
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) {
            client.calls().call(AlertCalls.remove(name));
            out.println("removed alert target " + name);
        }
    }

    /** Fails with ALERT_FAILED if a test has failed, or none was sent. */
    static void test(AdminClient client, String name, PrintWriter out) {
        AlertTargetView target = client.calls().one(AlertCalls.test(name), AlertTargetView.class);
        for (AlertTargetView.Test test : target.tests()) {
            String outcome =
                    switch (test.state()) {
                        case SENT -> "sent a test";
                        case FAILED -> "failed: " + test.failure();
                        case PENDING -> "has not reported; it sends its test when it is back";
                    };
            out.println(Printable.line("node " + test.node() + " " + outcome));
        }
        out.flush();
        Optional<String> failure = failedTest(target);
        if (failure.isPresent()
                || target.tests().stream().noneMatch(test -> test.state() == TestState.SENT)) {
            throw new MirachException(
                            ErrorCode.ALERT_FAILED,
                            "alert target %s is saved, but its test failed: %s"
                                    .formatted(name, failure.orElse("no node has reported")))
                    .withRemedy(
                            "fix the server or the network, and run 'mirach alert test "
                                    + name
                                    + "'; or correct the settings: 'mirach alert add mail --replace', or the same with webhook");
        }
    }

    private static Optional<String> failedTest(AlertTargetView target) {
        return target.tests().stream()
                .filter(test -> test.state() == TestState.FAILED)
                .map(test -> test.failure() + " (node " + test.node() + ")")
                .findFirst();
    }
}
