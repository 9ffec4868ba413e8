package io.mirach.cli.load;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.admin.AdminClient;
import io.mirach.admin.HostClient;
import io.mirach.admin.HostOrderView;
import io.mirach.cli.CliContext;
import io.mirach.cli.HostPaths;
import io.mirach.cli.LineWriter;
import io.mirach.cli.Table;
import io.mirach.cli.TemporaryLogin;
import io.mirach.command.ExitCode;
import io.mirach.load.VolumeLoad;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code mirach top}. */
@Command(
        name = "top",
        description = {
            "Show the busiest volumes, refreshing until Ctrl-C.",
            "P99 is the 99th percentile of read and write latency. It is measured"
                    + " on the nodes, so it excludes the gateway and its network. 'mirach"
                    + " explain VOLUME' breaks the latency down."
        },
        sortOptions = false,
        footer = {
            "",
            "Examples:",
            "  mirach top",
            "  mirach top --sort p99 --interval 10s",
            "  mirach top --once -o json"
        })
public final class TopCommand implements Callable<Integer> {
    private static final String CLEAR_SCREEN = "\033[H\033[2J";
    private static final double MIB = 1 << 20;

    /** What stands first. */
    enum Sort {
        IOPS(VolumeLoad::iops),
        MIB(VolumeLoad::bytesPerSecond),
        P99(VolumeLoad::p99Ms);

        private final ToDoubleFunction<VolumeLoad> value;

        Sort(ToDoubleFunction<VolumeLoad> value) {
            this.value = value;
        }

        Comparator<VolumeLoad> order() {
            return Comparator.comparingDouble(value).reversed().thenComparing(VolumeLoad::volume);
        }
    }

    /**
     * One interval.
     *
     * @param busyVolumes how many volumes had requests; not all of them need be shown
     * @param missing nodes whose part is not counted in
     * @param hosts the orders of the volumes that are shown
     */
    record Top(
            double iops,
            double bytesPerSecond,
            int busyVolumes,
            List<VolumeLoad> volumes,
            List<NodeLoads.Missing> missing,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) List<HostOrderView> hosts) {}

    @Spec CommandSpec spec;

    @Mixin LoadOptions options;

    @Option(
            names = "--interval",
            paramLabel = "TIME",
            defaultValue = "2s",
            description = "The sampling and refresh interval. Default: ${DEFAULT-VALUE}.")
    String interval;

    @Option(
            names = "--sort",
            paramLabel = "COLUMN",
            defaultValue = "iops",
            description = "The column to sort by: iops, mib or p99. Default: ${DEFAULT-VALUE}.")
    Sort sort;

    @Option(
            names = "--count",
            paramLabel = "N",
            defaultValue = "20",
            description = "The maximum number of volumes to show. Default: ${DEFAULT-VALUE}.")
    int count;

    @Option(names = "--once", description = "Show one interval and exit.")
    boolean once;

    @Override
    public Integer call() throws InterruptedException {
        try (TemporaryLogin login = options.login()) {
            return watch(login);
        }
    }

    private int watch(TemporaryLogin login) throws InterruptedException {
        Duration time = LoadOptions.interval(interval);
        if (count < 1) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, "--count: must be 1 or more");
        }
        CliContext context = options.context();
        PrintWriter out = spec.commandLine().getOut();
        AdminClient client = login.client();
        NodeLoads nodes = NodeLoads.ofNodes(client, context.clock());
        nodes.look();
        do {
            context.clock().pause(time);
            StringWriter screen = new StringWriter();
            PrintWriter page = new LineWriter(new PrintWriter(screen));
            try {
                show(top(nodes.look(), client), page);
            } catch (MirachException e) {
                if (once) {
                    throw e;
                }
                // The one who watches wants to see it come back.
                page.println("error: " + e.code() + ": " + e.getMessage());
            }
            page.flush();
            if (once) {
                out.print(screen);
            } else {
                out.print(context.terminal() ? CLEAR_SCREEN + screen : screen + "\n");
            }
        } while (!out.checkError() && !once);
        return ExitCode.OK.number();
    }

    private Top top(NodeLoads.Look look, AdminClient client) {
        List<VolumeLoad> all = VolumeLoad.of(look.nodes());
        List<VolumeLoad> shown = all.stream().sorted(sort.order()).limit(count).toList();
        Set<String> names = shown.stream().map(VolumeLoad::volume).collect(Collectors.toSet());
        List<HostOrderView> hosts = shown.isEmpty() ? List.of() : new HostClient(client).all();
        return new Top(
                all.stream().mapToDouble(VolumeLoad::iops).sum(),
                all.stream().mapToDouble(VolumeLoad::bytesPerSecond).sum(),
                all.size(),
                shown,
                look.missing(),
                hosts.stream().filter(order -> names.contains(order.volume())).toList());
    }

    private void show(Top top, PrintWriter out) {
        if (options.output == LoadOptions.Output.JSON) {
            LoadOptions.json(top).lines().forEach(out::println);
            return;
        }
        if (top.busyVolumes() == 0) {
            out.println("no volume was read or written in the last " + interval);
        } else {
            Table table = new Table("VOLUME", ">IOPS", ">READ/S", ">WRITE/S", ">MIB/S", ">P99");
            for (VolumeLoad v : top.volumes()) {
                table.row(
                        v.volume(),
                        number(v.iops()),
                        number(v.readIops()),
                        number(v.writeIops()),
                        number(v.bytesPerSecond() / MIB),
                        v.p99Ms() == 0 ? "" : LoadOptions.time(v.p99Ms()));
            }
            table.print(out, "");
            out.println();
            out.println(
                    top.busyVolumes()
                            + (top.busyVolumes() == 1 ? " busy volume: " : " busy volumes: ")
                            + number(top.iops())
                            + " IOPS, "
                            + number(top.bytesPerSecond() / MIB)
                            + " MiB/s");
            HostPaths.printBelow(top.hosts(), out);
        }
        for (NodeLoads.Missing node : top.missing()) {
            out.println(
                    "warning: " + node.node() + " " + node.problem() + ": what it does is missing");
        }
    }

    private static String number(double value) {
        return String.format(Locale.ROOT, value >= 9.95 || value == 0 ? "%.0f" : "%.1f", value);
    }
}
