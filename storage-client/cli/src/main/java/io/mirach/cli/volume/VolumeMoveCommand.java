package io.mirach.cli.volume;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.move.MoveCalls;
import io.mirach.admin.move.MoveClient;
import io.mirach.admin.move.MoveVolumeRequest;
import io.mirach.admin.move.VolumeMoveView;
import io.mirach.cli.ByteSize;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.CliClock;
import io.mirach.cli.MirachCommand;
import io.mirach.cli.Output;
import io.mirach.cli.PoolName;
import io.mirach.cli.Progress;
import io.mirach.cli.Wording;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mirach volume move}. */
@Command(
        name = "move",
        description = {
            "Move a volume to another pool while it is in use.",
            "Its snapshots move with it. The data is copied in the background. Without --pool, the command shows the progress; without VOLUME, that of all moves."
        },
        sortOptions = false,
        footer = {
            "",
            "Examples:",
            "  mirach volume move vm1 --pool fast --dry-run",
            "  mirach volume move vm1 --pool fast --wait",
            "  mirach volume move vm1",
            "  mirach volume move vm1 --cancel"
        })
@NullMarked
final class VolumeMoveCommand extends ChangeCommand {
    private static final Duration LOOK_INTERVAL = Duration.ofSeconds(1);
    // For a cluster that does not answer. The move itself may take days.
    private static final Duration PATIENCE = Duration.ofMinutes(10);

    @Parameters(paramLabel = "VOLUME", arity = "0..1", description = "The volume's name.")
    String name = "";

    @Option(
            names = "--pool",
            paramLabel = "POOL",
            converter = PoolName.class,
            description = "The pool to move it to.")
    Optional<String> pool = Optional.empty();

    @Option(
            names = "--flatten",
            description = "If it is a clone, make it independent of its parent first.")
    boolean flatten;

    @Option(names = "--with-clones", description = "If it has clones, move them too.")
    boolean withClones;

    @Option(
            names = "--wait",
            description =
                    "Wait until the move is finished. If you interrupt the command, the move continues.")
    boolean waits;

    @Option(names = "--cancel", description = "Cancel the move. What has moved goes back.")
    boolean cancel;

    @Option(
            names = "--discard-old",
            description =
                    "Delete the old copy that was kept because the new one differed. See MOVE_DIFFERS in docs/health.md.")
    boolean discardOld;

    @Option(
            names = "--yes",
            description = "With --discard-old, do not ask for confirmation at a terminal.")
    boolean yes;

    @Option(
            names = {"-o", "--output"},
            paramLabel = "FORMAT",
            description = "The output format: table, json or yaml. Default: table.")
    Output output = Output.TABLE;

    private MoveVolumeRequest body() {
        return new MoveVolumeRequest(pool.orElseThrow(), flatten, withClones);
    }

    @Override
    protected List<AdminCall> requests() {
        long changes =
                Stream.of(pool.isPresent(), cancel, discardOld).filter(given -> given).count();
        require(changes <= 1, "give only one of --pool, --cancel and --discard-old");
        require(
                pool.isPresent() || !(flatten || withClones),
                "--flatten and --with-clones need --pool");
        require(changes == 1 || !dryRun, "--dry-run needs --pool, --cancel or --discard-old");
        if (name.isEmpty() && changes == 0 && !waits) {
            return List.of(AdminCall.get(MoveClient.MOVES));
        }
        require(!name.isEmpty(), "name the volume");
        VolumeCommands.checkedName(name);
        if (pool.isPresent()) {
            return List.of(MoveCalls.move(name, body()));
        }
        if (cancel) {
            return List.of(MoveCalls.cancel(name));
        }
        return List.of(discardOld ? MoveCalls.discardOld(name) : MoveCalls.status(name));
    }

    private static void require(boolean holds, String message) {
        if (!holds) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, message)
                    .withRemedy("mirach volume move --help");
        }
    }

    @Override
    protected String check(AdminClient client) {
        if (discardOld) {
            return "delete the old copy of volume " + name + " permanently";
        }
        MoveClient moves = new MoveClient(client);
        if (cancel) {
            VolumeMoveView now = moves.status(name);
            return "return volume "
                    + name
                    + " to pool "
                    + (now.state() == VolumeMoveView.State.RETURNING ? now.to() : now.from());
        }
        VolumeMoveView plan = moves.preview(name, body());
        if (plan.state() == VolumeMoveView.State.DONE) {
            return "copy nothing: volume " + name + " is then in pool " + plan.to();
        }
        return "move "
                + subject(plan)
                + " from pool "
                + plan.from()
                + " to pool "
                + plan.to()
                + ", and copy about "
                + ByteSize.format(plan.bytes() - plan.movedBytes());
    }

    private static String subject(VolumeMoveView move) {
        return "volume "
                + move.volume()
                + (move.volumes() > 1 ? " (" + move.volumes() + " volumes with the clones)" : "");
    }

    @Override
    protected void change(AdminClient client, PrintWriter out) throws InterruptedException {
        MoveClient moves = new MoveClient(client);
        if (name.isEmpty()) {
            List<VolumeMoveView> all = moves.all();
            output.show(
                    all,
                    () ->
                            (all.isEmpty()
                                            ? Stream.of("no volume is moving")
                                            : all.stream().map(VolumeMoveCommand::line))
                                    .forEach(out::println),
                    out);
            return;
        }
        if (discardOld) {
            confirmLoss(client, yes);
        }
        if (waits) {
            // From now on the client follows this volume through a rename, and takes no successor
            // for it.
            client.volume(name);
        }
        VolumeMoveView first = send(moves);
        VolumeMoveView last = waits ? awaitEnd(moves, first) : first;
        output.show(
                last,
                () ->
                        out.println(
                                (discardOld ? "the old copy is being deleted; " : "") + line(last)),
                out);
    }

    private VolumeMoveView send(MoveClient moves) {
        if (pool.isPresent()) {
            return moves.move(name, body());
        }
        if (cancel) {
            return moves.cancel(name);
        }
        return discardOld ? moves.discardOld(name) : moves.status(name);
    }

    private VolumeMoveView awaitEnd(MoveClient moves, VolumeMoveView first)
            throws InterruptedException {
        leaves("the move continues; see 'mirach volume move " + name + "', or add --cancel");
        CliClock clock = MirachCommand.contextOf(spec).clock();
        Progress progress = progress();
        VolumeMoveView now = first;
        while (now.state() != VolumeMoveView.State.DONE && now.to().equals(first.to())) {
            progress.tell(wording(now));
            clock.pause(LOOK_INTERVAL);
            now = progress.watch(() -> moves.status(name), any -> true, any -> "", PATIENCE);
        }
        if (!now.to().equals(first.to())) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "the move to pool " + first.to() + " was cancelled: " + line(now))
                    .withRemedy("see 'mirach events'");
        }
        return now;
    }

    private static String line(VolumeMoveView move) {
        return move.state() == VolumeMoveView.State.DONE
                ? "volume " + move.volume() + " is in pool " + move.to()
                : subject(move) + " is " + wording(move);
    }

    /** {@code moving from pool default to fast: 43 % of 10 GiB, about 5 min left}. */
    static String wording(VolumeMoveView move) {
        return (move.state() == VolumeMoveView.State.RETURNING ? "returning" : "moving")
                + " from pool "
                + move.from()
                + " to pool "
                + move.to()
                + ": "
                + move.percent()
                + " %"
                + (move.bytes() > 0 ? " of " + ByteSize.format(move.bytes()) : "")
                + move.secondsLeft()
                        .map(
                                seconds ->
                                        ", about "
                                                + Wording.age(1000 * Math.max(10, seconds))
                                                + " left")
                        .orElse("")
                + move.waitsFor().map(why -> "; waiting: " + why).orElse("");
    }
}
