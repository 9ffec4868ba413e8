package io.mirach.cli.cluster;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.AttachmentView;
import io.mirach.admin.ClusterView;
import io.mirach.admin.GatewayView;
import io.mirach.admin.NodeSummary;
import io.mirach.admin.Routes;
import io.mirach.admin.StatusView;
import io.mirach.admin.UsableSpace;
import io.mirach.admin.move.MoveClient;
import io.mirach.admin.move.SlotMovesView;
import io.mirach.admin.pool.LevellingView;
import io.mirach.cli.ByteSize;
import io.mirach.cli.HostPaths;
import io.mirach.cli.ReadCommand;
import io.mirach.cli.Table;
import io.mirach.cli.Wording;
import io.mirach.command.ExitCode;
import io.mirach.model.Printable;
import java.io.PrintWriter;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code mirach status}. */
@Command(
        name = "status",
        description = {
            "Show a summary of the cluster's health.",
            "Exits with 6 if the health is ERROR.",
            "Without a quorum, the command shows which nodes respond, and exits with 4."
        },
        footer = {
            "",
            "Examples:",
            "  mirach status",
            "  mirach status --watch",
            "  mirach status --detail",
            "  mirach status -o json | jq -r .health"
        })
public final class StatusCommand extends ReadCommand<StatusView> {
    private static final int MOVES_SHOWN = 3;

    @Option(names = "--detail", description = "List every replica that has a problem.")
    boolean detail;

    private SlotMovesView slots = SlotMovesView.NONE;

    @Override
    protected AdminCall request() {
        return AdminCall.get(Routes.STATUS);
    }

    @Override
    protected StatusView fetch(AdminClient client) {
        StatusView status = client.status();

        slots = showsTable() ? new MoveClient(client).slotsIfKnown() : SlotMovesView.NONE;
        return status;
    }

    @Override
    protected void showWithoutLeader(AdminClient client, PrintWriter out) {
        ClusterView cluster = client.cluster();
        cluster.outage()
                .map(outage -> OutageStatus.of(cluster, outage))
                .ifPresent(status -> show(status, () -> status.print(out), out));
    }

    @Override
    protected ExitCode exitCode(StatusView status) {
        return status.health() == StatusView.Health.ERROR ? ExitCode.UNHEALTHY : ExitCode.OK;
    }

    @Override
    protected void print(StatusView status, PrintWriter out) {
        out.println("cluster " + status.clusterId().map(UUID::toString).orElse("(uninitialised)"));
        out.println("  health       " + status.health());
        for (StatusView.Reason reason : status.reasons()) {
            out.println("               " + reason.code() + ": " + reason.detail());
            if (detail) {
                reason.items().forEach(item -> out.println("                 " + item));
            }
        }
        out.println();
        printServices(status, out);
        out.println();
        printStorage(status, out);
        List<AttachmentView> own =
                status.attachments().stream().filter(a -> a.nqn().isEmpty()).toList();
        if (!own.isEmpty()) {
            out.println();
            printAttachments(own, out);
        }
        if (!status.hosts().isEmpty()) {
            out.println();
            out.println("hosts");
            HostPaths.table(status.hosts()).print(out, "  ");
        }
        nextCommand(status)
                .ifPresent(
                        command -> {
                            out.println();
                            out.println("next: " + command);
                        });
    }

    private static void printServices(StatusView status, PrintWriter out) {
        String down =
                status.nodes().stream()
                        .filter(n -> n.state() == NodeSummary.State.DOWN)
                        .map(n -> n.name() + " (" + seen(n.lastSeenMs()) + ")")
                        .collect(Collectors.joining(", "));
        long up = status.nodes().stream().filter(n -> n.state() == NodeSummary.State.UP).count();
        out.println("services");
        out.println(
                "  nodes        "
                        + up
                        + " of "
                        + status.nodes().size()
                        + " up"
                        + (down.isEmpty() ? "" : "; down: " + down));
        out.println(
                "  metadata     "
                        + status.metaLeader().map(l -> "led by " + l).orElse("no leader")
                        + ", map version "
                        + status.mapVersion());
        status.upgrade().ifPresent(view -> out.println("  level        " + view.summary()));
        status.security()
                .ifPresent(
                        view -> {
                            out.println("  security     " + view.state());
                            view.warnings()
                                    .forEach(
                                            warning ->
                                                    out.println(
                                                            "               warning: " + warning));
                        });
        ("  gateways     " + gateways(status.gateways())).lines().forEach(out::println);
    }

    private static String seen(long lastSeenMs) {
        return lastSeenMs < 0
                ? "not seen since the metadata leader changed"
                : "seen " + Wording.age(lastSeenMs) + " ago";
    }

    private static String gateways(List<GatewayView> gateways) {
        if (gateways.isEmpty()) {
            return "none";
        }
        return gateways.stream()
                .map(
                        g ->
                                g.name()
                                        + (g.state() == GatewayView.State.UP ? " up" : " DOWN")
                                        + (GatewayCommands.uris(g).isEmpty()
                                                ? ""
                                                : " at " + GatewayCommands.uris(g)))
                .map(Printable::line)
                .collect(Collectors.joining("\n               "));
    }

    private void printStorage(StatusView status, PrintWriter out) {
        StatusView.PgCounts pgs = status.pgs();
        StatusView.VolumeCounts volumes = status.volumes();
        StatusView.Capacity capacity = status.capacity();
        out.println("storage");
        out.println(
                "  pgs          "
                        + pgs.total()
                        + ": "
                        + pgs.healthy()
                        + " healthy"
                        + (pgs.degraded() > 0 ? ", " + pgs.degraded() + " degraded" : "")
                        + (pgs.unserved() > 0 ? ", " + pgs.unserved() + " NOT SERVED" : ""));
        pgs.copying().ifPresent(copying -> out.println("  backfill     " + copying(copying)));
        status.levelling().ifPresent(view -> printLevelling(view, out));
        RebalanceCommands.summary(slots).ifPresent(text -> out.println("  slots        " + text));
        slots.moving().stream()
                .limit(MOVES_SHOWN)
                .forEach(move -> out.println("               " + RebalanceCommands.wording(move)));
        out.println(
                "  volumes      "
                        + volumes.total()
                        + ", "
                        + volumes.attached()
                        + " attached; "
                        + ByteSize.format(volumes.provisionedBytes())
                        + " provisioned");
        out.println("  capacity     " + capacity(capacity));
        status.backups().ifPresent(backups -> out.println("  backups      " + backups(backups)));
    }

    private static String capacity(StatusView.Capacity raw) {
        if (raw.usable().isEmpty()) {
            return "%s used, %s free of %s raw"
                    .formatted(
                            ByteSize.format(raw.usedBytes()),
                            ByteSize.format(raw.availableBytes()),
                            ByteSize.format(raw.totalBytes()));
        }
        UsableSpace usable = raw.usable().get();
        return "%s live, %s writable of %s raw"
                .formatted(
                        ByteSize.format(usable.liveBytes()),
                        ByteSize.format(usable.freeBytes()),
                        ByteSize.format(raw.totalBytes()));
    }

    private static void printLevelling(LevellingView view, PrintWriter out) {
        RebalanceCommands.summary(view).ifPresent(text -> out.println("  rebalancing  " + text));
        view.moving().stream()
                .limit(MOVES_SHOWN)
                .forEach(move -> out.println("               " + RebalanceCommands.wording(move)));
    }

    private static String backups(StatusView.Backups backups) {
        return backups.withBackups()
                + (backups.withBackups() == 1 ? " volume with, " : " volumes with, ")
                + backups.withoutBackups()
                + " without"
                + backups.oldest()
                        .map(
                                age ->
                                        "; furthest behind: "
                                                + age.volume()
                                                + ", "
                                                + Wording.age(age.ageMs()))
                        .orElse("")
                + (backups.standbys() > 0 ? "; standbys: " + backups.standbys() : "");
    }

    private static String copying(StatusView.Copying copying) {
        if (copying.replicas() == 0) {
            return copying.waiting() + " waiting";
        }
        return copying.replicas()
                + (copying.replicas() == 1 ? " replica: " : " replicas: ")
                + ByteSize.format(copying.doneBytes())
                + " done, "
                + ByteSize.format(copying.leftBytes())
                + (copying.secondsLeft() < 0
                        ? ""
                        : " and " + Wording.age(1000 * copying.secondsLeft()))
                + " left"
                + (copying.waiting() > 0 ? "; " + copying.waiting() + " waiting" : "");
    }

    private static void printAttachments(List<AttachmentView> attachments, PrintWriter out) {
        out.println("attachments");
        Table table = new Table("VOLUME", "GATEWAY", "MODE", "STATE", "NBD URI");
        for (AttachmentView a : attachments) {
            table.row(
                    a.volume(),
                    a.gateway(),
                    Wording.of(a.mode()),
                    a.state(),
                    a.nbdUris().stream().findFirst().orElse(""));
        }
        table.print(out, "  ");
    }

    /** The remedy of the worst reason that has one. */
    private static Optional<String> nextCommand(StatusView status) {
        return status.reasons().stream()
                .map(StatusView.Reason::remedy)
                .filter(remedy -> !remedy.isEmpty())
                .findFirst();
    }
}
