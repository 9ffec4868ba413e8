package io.mirach.cli.cluster;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.pool.LevellingView;
import io.mirach.admin.pool.PoolCalls;
import io.mirach.admin.pool.PoolClient;
import io.mirach.cli.ByteSize;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.ReadCommand;
import io.mirach.cli.Wording;
import io.mirach.model.Layout;
import io.mirach.model.Printable;
import java.io.PrintWriter;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code mirach levelling}. */
@Command(
        name = "rebalance",
        aliases = "levelling",
        description = {
            "Show, pause and resume rebalancing.",
            "Rebalancing moves replicas so that all disks fill evenly."
        },
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            LevellingCommands.Show.class,
            LevellingCommands.Pause.class,
            LevellingCommands.Resume.class
        })
public final class LevellingCommands {
    @Command(
            name = "show",
            aliases = "status",
            description = "Show the replica moves and the estimated time left.",
            footer = {"", "Examples:", "  mirach rebalance show --watch"})
    static final class Show extends ReadCommand<LevellingView> {
        @Override
        protected AdminCall request() {
            return AdminCall.get(PoolClient.LEVELLING);
        }

        @Override
        protected LevellingView fetch(AdminClient client) {
            return new PoolClient(client).levelling();
        }

        @Override
        protected void print(LevellingView view, PrintWriter out) {
            out.println(line(view));
            view.moving().forEach(move -> out.println("  " + wording(move)));
        }
    }

    /** Sets the state. */
    abstract static class Switch extends ChangeCommand {
        abstract Layout.Levelling state();

        @Override
        protected List<AdminCall> requests() {
            return List.of(PoolCalls.setLevelling(state()));
        }

        @Override
        protected String check(AdminClient client) {
            return spec.name() + " " + line(new PoolClient(client).levelling());
        }

        @Override
        protected void change(AdminClient client, PrintWriter out) {
            out.println(line(new PoolClient(client).setLevelling(state())));
        }
    }

    @Command(
            name = "pause",
            description = "Pause rebalancing. Repairs and drains continue.",
            footer = {"", "Examples:", "  mirach rebalance pause --now"})
    static final class Pause extends Switch {
        @Option(names = "--now", description = "Also cancel the moves that are in progress.")
        boolean now;

        @Override
        Layout.Levelling state() {
            return now ? Layout.Levelling.STOPPED : Layout.Levelling.PAUSED;
        }
    }

    @Command(
            name = "resume",
            description = "Resume rebalancing.",
            footer = {"", "Examples:", "  mirach rebalance resume"})
    static final class Resume extends Switch {
        @Override
        Layout.Levelling state() {
            return Layout.Levelling.ON;
        }
    }

    private static String line(LevellingView view) {
        return "rebalancing: " + summary(view).orElse("nothing to move");
    }

    /** Empty if it is on, and has nothing to do. */
    static Optional<String> summary(LevellingView view) {
        boolean paused = view.state() != Layout.Levelling.ON;
        if (view.moving().isEmpty() && view.waiting() == 0) {
            return paused ? Optional.of("paused; nothing to move") : Optional.empty();
        }
        return Optional.of(
                (paused ? "paused; " : "")
                        + view.moving().size()
                        + " moving, "
                        + view.waiting()
                        + " waiting; "
                        + ByteSize.format(view.leftBytes())
                        + " left"
                        + view.secondsLeft()
                                .map(seconds -> ", done in about " + Wording.age(1000 * seconds))
                                .orElse(""));
    }

    static String wording(LevellingView.Moving move) {
        return Printable.line(
                "%s from %s to %s: %s of %s left"
                        .formatted(
                                move.placementGroup() == 0 ? "meta" : "pg" + move.placementGroup(),
                                (move.fromNode() + " " + move.fromPath()).strip(),
                                (move.toNode() + " " + move.toPath()).strip(),
                                ByteSize.format(move.leftBytes()),
                                ByteSize.format(move.bytes())));
    }
}
