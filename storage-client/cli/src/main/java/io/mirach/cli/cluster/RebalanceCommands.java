package io.mirach.cli.cluster;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.move.MoveClient;
import io.mirach.admin.move.SlotMovesView;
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
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code mirach rebalance}. */
@Command(
        name = "rebalance",
        description = {
            "Show, pause and resume rebalancing.",
            "Rebalancing moves replicas between disks, and parts of volumes between placement groups, so that all disks fill evenly."
        },
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            RebalanceCommands.Show.class,
            RebalanceCommands.Pause.class,
            RebalanceCommands.Resume.class
        })
public final class RebalanceCommands {
    @Command(
            name = "show",
            aliases = "status",
            description = "Show what moves, and the estimated time left.",
            footer = {"", "Examples:", "  mirach rebalance show --watch"})
    static final class Show extends ReadCommand<Show.Shown> {
        record Shown(@JsonUnwrapped LevellingView replicas, SlotMovesView slotMoves) {}

        @Override
        protected AdminCall request() {
            return AdminCall.get(PoolClient.LEVELLING);
        }

        @Override
        protected Shown fetch(AdminClient client) {
            return new Shown(
                    new PoolClient(client).levelling(), new MoveClient(client).slotsIfKnown());
        }

        @Override
        protected void print(Shown shown, PrintWriter out) {
            out.println(line(shown.replicas()));
            shown.replicas().moving().forEach(move -> out.println("  " + wording(move)));
            summary(shown.slotMoves()).ifPresent(text -> out.println("slots: " + text));
            shown.slotMoves().moving().forEach(move -> out.println("  " + wording(move)));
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
            description =
                    "Pause rebalancing, and moves of volumes between pools. Repairs and drains continue.",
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
        return "rebalancing: " + summary(view).orElse("no replica to move");
    }

    /** Empty if it is on, and has nothing to do. */
    static Optional<String> summary(LevellingView view) {
        boolean paused = view.state() != Layout.Levelling.ON;
        if (view.moving().isEmpty() && view.waiting() == 0) {
            return paused ? Optional.of("paused; no replica to move") : Optional.empty();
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

    /** Empty if nothing is to move between placement groups. */
    static Optional<String> summary(SlotMovesView view) {
        List<String> parts = new ArrayList<>();
        if (view.poolChanges() > 0) {
            parts.add(Plural.of(view.poolChanges(), "volume") + " moving to another pool");
        }
        if (!view.retiringGroups().isEmpty()) {
            parts.add(Plural.of(view.retiringGroups().size(), "placement group") + " retiring");
        }
        if (!view.moving().isEmpty()) {
            parts.add(Plural.of(view.moving().size(), "move") + " in progress");
        }
        return Optional.of(String.join("; ", parts)).filter(text -> !text.isEmpty());
    }

    static String wording(SlotMovesView.Slots move) {
        String reason =
                switch (move.reason()) {
                    case POOL_CHANGE -> "pool change";
                    case REBALANCE -> "rebalancing";
                    case RETIREMENT -> "retirement";
                };
        String stage =
                switch (move.stage()) {
                    case COPYING ->
                            ByteSize.format(move.leftBytes())
                                    + " of "
                                    + ByteSize.format(move.bytes())
                                    + " left";
                    case SWITCHING -> "switching over";
                    case CLEANING -> "cleaning up";
                    case DIFFERS -> "the copies DIFFER";
                };
        return "%s of %s from pg%s to pg%s (%s): %s"
                .formatted(
                        Plural.of(move.slots(), "slot"),
                        move.volume(),
                        move.fromGroup(),
                        move.toGroup(),
                        reason,
                        stage);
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
