package io.mirach.cli.load;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.Routes;
import io.mirach.admin.VolumeView;
import io.mirach.cli.ByteSize;
import io.mirach.cli.Table;
import io.mirach.cli.TemporaryLogin;
import io.mirach.cli.Wording;
import io.mirach.command.ExitCode;
import io.mirach.load.ExplanationView;
import io.mirach.load.Hints;
import io.mirach.load.TimeSpent;
import io.mirach.load.TimeSpent.Place;
import io.mirach.model.SlowRequest;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code mirach explain}. */
@Command(
        name = "explain",
        description = {
            "Break down a volume's read and write latency, and list its recent slow requests.",
            "The command samples the nodes for a few seconds. See docs/internals/metrics.md"
                    + " for the stages of a write."
        },
        sortOptions = false,
        footer = {"", "Examples:", "  mirach explain vm1", "  mirach explain vm1 --interval 1m"})
public final class ExplainCommand implements Callable<Integer> {
    // Smaller parts are left out of the table.
    private static final double WORTH_A_ROW = 0.01;

    /**
     * The answer.
     *
     * @param roundTrips from the gateways that have the volume, the slowest first
     * @param missing nodes whose part is not in it
     * @param silentGateways those that have the volume and do not tell what clients wait for
     */
    record Explanation(
            String volume,
            TimeSpent writes,
            TimeSpent reads,
            List<RoundTrip> roundTrips,
            List<String> hints,
            List<ExplanationView.Slow> slowRequests,
            List<NodeLoads.Missing> missing,
            List<NodeLoads.Missing> silentGateways) {}

    @Spec CommandSpec spec;

    @Mixin LoadOptions options;

    @Parameters(paramLabel = "VOLUME", description = "The volume's name.")
    String name;

    @Option(
            names = "--interval",
            paramLabel = "TIME",
            defaultValue = "5s",
            description = "The sampling time. Default: ${DEFAULT-VALUE}.")
    String interval;

    @Override
    public Integer call() throws InterruptedException {
        try (TemporaryLogin login = options.login()) {
            return explain(login);
        }
    }

    private int explain(TemporaryLogin login) throws InterruptedException {
        Duration time = LoadOptions.interval(interval);
        AdminClient client = login.client();
        VolumeView volume = client.volume(name);
        NodeLoads nodes = NodeLoads.ofNodes(client, options.context().clock());
        NodeLoads gateways = NodeLoads.ofGateways(volume.name(), client, options.context().clock());
        nodes.look();
        gateways.look();
        options.context().clock().pause(time);
        NodeLoads.Look look = nodes.look();
        NodeLoads.Look clients = gateways.look();
        TimeSpent writes =
                ClientTime.of(
                        volume.name(),
                        "write",
                        TimeSpent.ofWrites(volume.name(), look.nodes()),
                        clients.nodes());
        TimeSpent reads =
                ClientTime.of(
                        volume.name(),
                        "read",
                        TimeSpent.ofReads(volume.name(), look.nodes()),
                        clients.nodes());
        Explanation explanation =
                new Explanation(
                        volume.name(),
                        writes,
                        reads,
                        RoundTrip.of(clients.nodes()),
                        Hints.of(volume.name(), volume.limits(), writes, look.nodes()),
                        slowRequests(client),
                        look.missing(),
                        clients.missing());
        PrintWriter out = spec.commandLine().getOut();
        if (options.output == LoadOptions.Output.JSON) {
            LoadOptions.json(explanation).lines().forEach(out::println);
        } else {
            print(explanation, out);
        }
        out.flush();
        return ExitCode.OK.number();
    }

    private List<ExplanationView.Slow> slowRequests(AdminClient client) {
        AdminCall call = AdminCall.get(Routes.path(Routes.VOLUME_EXPLAIN, name));
        return client.calls().one(call, ExplanationView.class).slowRequests();
    }

    private void print(Explanation explanation, PrintWriter out) {
        TimeSpent writes = explanation.writes();
        TimeSpent reads = explanation.reads();
        boolean idle = writes.perSecond() + reads.perSecond() == 0;
        if (idle) {
            out.println(
                    "nobody read or wrote " + explanation.volume() + " in the last " + interval);
        }
        summary("writes", writes, out);
        summary("reads", reads, out);
        if (!writes.places().isEmpty()) {
            out.println();
            Table table = new Table("OF A WRITE", ">TIME", "STAGE", "NODE", "DATA DIR");
            for (Place place : writes.places()) {
                if (place.share() >= WORTH_A_ROW) {
                    table.row(
                            percent(place.share()),
                            LoadOptions.time(place.meanMs()),
                            place.stage(),
                            place.node(),
                            place.dir());
                }
            }
            table.print(out, "");
        }
        if (writes.shared()) {
            out.println();
            out.println(
                    "Other volumes write there, too: the stages are the average of all writes.");
        }
        if (!idle) {
            roundTrips(explanation.roundTrips(), out);
        }
        printSlow(explanation.slowRequests(), out);
        if (!explanation.hints().isEmpty()) {
            out.println();
            explanation.hints().forEach(hint -> out.println("hint: " + hint));
        }
        for (NodeLoads.Missing gateway : explanation.silentGateways()) {
            out.println(
                    "gateway "
                            + gateway.node()
                            + " "
                            + gateway.problem()
                            + ": what its clients wait for in it and in the network is not known");
        }
        for (NodeLoads.Missing node : explanation.missing()) {
            out.println(
                    "warning: " + node.node() + " " + node.problem() + ": what it does is missing");
        }
    }

    private static void printSlow(List<ExplanationView.Slow> requests, PrintWriter out) {
        if (requests.isEmpty()) {
            return;
        }
        out.println();
        Table table = new Table("SLOW REQUEST", "ENDED", "GATEWAY", ">TOOK", "WHERE IT WAITED");
        for (ExplanationView.Slow slow : requests) {
            SlowRequest request = slow.request();
            table.row(
                    request.operation() + " of " + ByteSize.format(request.bytes()),
                    Wording.moment(request.endedAtMs()),
                    slow.gateway(),
                    SlowRequest.seconds(request.tookMs()),
                    slow.waited());
        }
        table.print(out, "");
    }

    private static void roundTrips(List<RoundTrip> trips, PrintWriter out) {
        if (trips.isEmpty()) {
            return;
        }
        out.println();
        Table table = new Table("NETWORK FROM", "TO", ">ROUND TRIP", ">PINGS");
        for (RoundTrip trip : trips) {
            table.row(
                    trip.gateway(),
                    trip.node(),
                    LoadOptions.time(trip.meanMs()),
                    Long.toString(trip.pings()));
        }
        table.print(out, "");
    }

    /** {@code writes take 3.1 ms (p99 12 ms), 240/s; 68 % of it is sync on node-2 (/data/a)}. */
    private static void summary(String what, TimeSpent spent, PrintWriter out) {
        if (spent.perSecond() == 0) {
            return;
        }
        String most =
                spent.places().stream()
                        .findFirst()
                        .map(place -> "; " + percent(place.share()) + " of it is " + place.words())
                        .orElse("");
        out.println(
                String.format(
                        Locale.ROOT,
                        "%s take %s (p99 %s), %.1f/s%s",
                        what,
                        LoadOptions.time(spent.meanMs()),
                        LoadOptions.time(spent.p99Ms()),
                        spent.perSecond(),
                        most));
    }

    private static String percent(double share) {
        return Math.round(100 * share) + " %";
    }
}
