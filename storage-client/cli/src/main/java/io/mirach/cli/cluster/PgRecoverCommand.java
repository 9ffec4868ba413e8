package io.mirach.cli.cluster;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.ClusterCalls;
import io.mirach.admin.ErrorView;
import io.mirach.admin.PgView;
import io.mirach.admin.RecoverRequest;
import io.mirach.admin.RecoveryView;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.Progress;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mirach pg recover}. */
@Command(
        name = "recover",
        description = {
            "Recover a placement group after a permanent loss of quorum.",
            "The group restarts from one replica. Data that only the lost"
                    + " replicas had is lost. That includes acknowledged writes, anywhere in"
                    + " the volumes that use the group. Bring the nodes or their disks back"
                    + " if at all possible; docs/recovery.md says what to try. Lost nodes"
                    + " must be powered off, not just unreachable.",
            "If no replica survives, --empty recreates the group without data,"
                    + " and its part of every volume then reads as zeroes. Until then, these"
                    + " volumes can be neither used nor deleted.",
            "The command shows the surviving replicas and asks for confirmation."
                    + " It is refused while the group can elect a leader. A replica with a"
                    + " damaged log is usable up to the damage. The cluster rebuilds the"
                    + " other replicas. Old replicas that come back serve no I/O, and are"
                    + " kept until --discard-old.",
            "The group's volumes take no writes and get no backups until you run 'mirach volume accept'."
        },
        footer = {
            "",
            "Examples:",
            "  mirach pg recover pg3 --dry-run",
            "  mirach pg recover pg3 --accept-data-loss",
            "  mirach pg recover pg3 --accept-data-loss --from node-2 --yes",
            "  mirach pg recover pg3 --empty --accept-data-loss",
            "  mirach pg recover all --accept-data-loss",
            "  mirach pg recover pg3 --discard-old"
        })
final class PgRecoverCommand extends ChangeCommand {
    private static final Duration TAKE_OVER_TIMEOUT = Duration.ofMinutes(10);

    @Parameters(
            paramLabel = "PG",
            description =
                    "A placement group such as pg3, or 'all' for every group that needs recovery.")
    String group;

    @Option(
            names = "--accept-data-loss",
            description = "Required: accept losing the data that only the lost replicas had.")
    boolean acceptDataLoss;

    @Option(
            names = "--from",
            paramLabel = "NODE",
            description =
                    "Recover from this node's replica. Default: the most up-to-date"
                            + " reachable replica.")
    Optional<String> from = Optional.empty();

    @Option(
            names = "--empty",
            description =
                    "Recreate the group without data, after all replicas were permanently"
                            + " lost. This is refused while a replica is usable.")
    boolean empty;

    @Option(names = "--yes", description = "Do not ask for confirmation.")
    boolean yes;

    @Option(
            names = "--discard-old",
            description =
                    "Finish a recovery or acknowledge WRITES_LOST, after you have checked"
                            + " the data. This deletes the group's old replicas, resumes expiry and"
                            + " the backups of accepted volumes, and clears the report in 'mirach status'.")
    boolean discardOld;

    private int number() {
        // The meta group has its own recovery, but it can have an outvoted replica.
        return discardOld && List.of("pg0", "meta").contains(group)
                ? 0
                : PgVerifyCommand.number(group);
    }

    private String name() {
        return isForAll() ? group : "pg" + number();
    }

    private boolean isForAll() {
        return group.equals("all");
    }

    @Override
    protected List<AdminCall> requests() {
        if (empty && from.isPresent()) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "--empty goes on from no replica, --from from one")
                    .withRemedy("mirach pg recover " + name() + " --dry-run");
        }
        if (discardOld && (acceptDataLoss || from.isPresent() || empty)) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "--discard-old comes after a recovery, and takes no other options of"
                                    + " one")
                    .withRemedy("mirach pg recover " + name() + " --discard-old");
        }
        if (isForAll() && api.curl) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "--curl needs one placement group: each has its own call")
                    .withRemedy("mirach pg ls");
        }
        if (discardOld) {
            return isForAll() ? List.of() : List.of(ClusterCalls.discardReplaced(number()));
        }
        if (!acceptDataLoss && !dryRun) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "what only the lost replicas of "
                                    + name()
                                    + " had is lost by this: look with --dry-run, and say that you"
                                    + " accept it")
                    .withRemedy(
                            "mirach pg recover "
                                    + name()
                                    + (empty ? " --empty" : "")
                                    + " --accept-data-loss");
        }
        return isForAll() ? List.of() : List.of(ClusterCalls.recover(number(), request()));
    }

    private RecoverRequest request() {
        return new RecoverRequest(from, true, empty);
    }

    @Override
    protected boolean plansInLines() {
        return true;
    }

    @Override
    protected boolean dryRunIsReport() {
        return !acceptDataLoss && !discardOld;
    }

    @Override
    protected List<AdminCall> changes(AdminClient client) {
        if (discardOld) {
            return toDiscard(client).stream()
                    .map(pg -> ClusterCalls.discardReplaced(pg.id()))
                    .toList();
        }
        if (isForAll()) {
            return LostGroups.find(client, request()).recoverable().stream()
                    .map(view -> ClusterCalls.recover(view.pg(), request()))
                    .toList();
        }
        return requests();
    }

    @Override
    protected String check(AdminClient client) {
        if (discardOld) {
            return "delete "
                    + toDiscard(client).stream()
                            .map(PgRecoverCommand::old)
                            .reduce((some, next) -> some + "\n  and " + next)
                            .orElse("nothing");
        }
        if (isForAll()) {
            return LostGroups.find(client, request()).plan(empty);
        }
        RecoveryView view =
                empty ? client.emptyRecovery(number()) : client.recovery(number(), from);
        if (view.refusal().isPresent()) {
            RecoveryView.Refusal why = view.refusal().get();
            throw new ErrorView(why.code(), why.detail(), why.remedy()).toException();
        }
        StringBuilder text = new StringBuilder();
        text.append(empty ? "give up what is in " : "recover ")
                .append(name())
                .append(empty ? ", and recreate it empty on " : " from the replica on ")
                .append(view.survivor().orElseThrow())
                .append("\n");
        for (RecoveryView.ReplicaLeft replica : view.replicas()) {
            text.append("  ")
                    .append(replica.node())
                    .append(": ")
                    .append(replica.state())
                    .append(
                            replica.appliedIndex() < 0
                                    ? ""
                                    : ", applied entry " + replica.appliedIndex())
                    .append("\n");
        }
        if (empty) {
            return text.append("  volumes that lose what they have in it, and read zeroes there: ")
                    .append(view.volumes().isEmpty() ? "none" : String.join(", ", view.volumes()))
                    .toString();
        }
        text.append("  newest entry that anybody is known to have had: ")
                .append(view.newestIndex() < 0 ? "unknown" : view.newestIndex())
                .append("; known to be missing: ")
                .append(view.missingEntries())
                .append(", less what its log holds; nobody may be left to tell of more\n")
                .append("  volumes that use it, to be checked afterwards: ")
                .append(view.volumes().isEmpty() ? "none" : String.join(", ", view.volumes()));
        return text.toString();
    }

    @Override
    protected void change(AdminClient client, PrintWriter out) throws InterruptedException {
        if (discardOld) {
            for (PgView before : toDiscard(client)) {
                client.discardReplaced(before.id());
                out.println(
                        before.recovery().isEmpty()
                                ? old(before) + " is deleted"
                                : "what pg"
                                        + before.id()
                                        + " was before its recovery is deleted once the group is whole");
            }
            return;
        }
        if (isForAll()) {
            recoverAll(client, out);
            return;
        }
        String what = check(client);
        if (!yes) {
            confirm(
                    "This will "
                            + what
                            + (empty
                                    ? "\nAll that was in it is lost."
                                    : "\nWhat only the lost replicas had is lost."),
                    name());
        }
        client.recover(number(), request());
        PgView last =
                progress()
                        .watch(
                                () -> found(client),
                                pg -> pg.state() != PgView.Condition.RECOVERING,
                                pg ->
                                        "waiting for node "
                                                + pg.recovery()
                                                        .map(PgView.Recovery::survivor)
                                                        .orElse("?")
                                                + " to take over",
                                TAKE_OVER_TIMEOUT);
        if (last.state() == PgView.Condition.RECOVERING) {
            throw timedOut(name() + " was not taken over", TAKE_OVER_TIMEOUT);
        }
        out.println(
                name()
                        + (empty ? " is recreated empty on " : " goes on from the replica on ")
                        + last.recovery().map(PgView.Recovery::survivor).orElse("?")
                        + "; see 'mirach pg ls --watch' for the other replicas, then check the"
                        + " volumes that use it and run 'mirach volume accept'");
    }

    private void recoverAll(AdminClient client, PrintWriter out) throws InterruptedException {
        LostGroups lost = LostGroups.find(client, request());
        if (!yes && !lost.recoverable().isEmpty()) {
            confirm(
                    "This will " + lost.plan(empty) + "\nWhat only the lost replicas had is lost.",
                    name());
        }
        Progress progress = progress();
        for (RecoveryView view : lost.recoverable()) {
            progress.tell("recovering pg" + view.pg());
            client.recover(view.pg(), request());
        }
        List<String> unserved =
                progress.watch(
                        () -> lost.unserved(client),
                        List::isEmpty,
                        left -> "waiting for " + left.size() + " of them to serve",
                        TAKE_OVER_TIMEOUT);
        if (!unserved.isEmpty()) {
            throw timedOut(String.join(", ", unserved) + " did not serve", TAKE_OVER_TIMEOUT);
        }
        out.println(
                "recovered "
                        + lost.recoverable().size()
                        + " of the placement groups; see 'mirach status'");
        out.flush();
        lost.requireNoneRefused();
    }

    private List<PgView> toDiscard(AdminClient client) {
        return isForAll()
                ? client.placementGroups().stream()
                        .filter(
                                pg ->
                                        pg.recovery()
                                                .filter(recovery -> !recovery.discards())
                                                .isPresent())
                        .toList()
                : List.of(found(client));
    }

    private PgView found(AdminClient client) {
        return client.placementGroups().stream()
                .filter(pg -> pg.id() == number())
                .findFirst()
                .orElseThrow(
                        () ->
                                new MirachException(
                                                ErrorCode.NO_SUCH_PLACEMENT_GROUP,
                                                "there is no " + name())
                                        .withRemedy("mirach pg ls"));
    }

    private static String old(PgView pg) {
        return pg.recovery().isEmpty()
                ? "the outvoted log of pg" + pg.id()
                : "what pg" + pg.id() + " was before its recovery" + leftOn(pg);
    }

    private static String leftOn(PgView pg) {
        List<String> nodes = pg.recovery().map(PgView.Recovery::leftOn).orElse(List.of());
        return nodes.isEmpty() ? "" : ", on " + String.join(", ", nodes);
    }
}
