package io.mirach.cli.cluster;

import com.fasterxml.jackson.annotation.JsonValue;
import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.GatewayView;
import io.mirach.admin.HostClient;
import io.mirach.admin.HostOrderView;
import io.mirach.admin.Routes;
import io.mirach.cli.HostPaths;
import io.mirach.cli.ReadCommand;
import io.mirach.cli.Table;
import io.mirach.cli.Wording;
import java.io.PrintWriter;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;

/** {@code mirach gateway}. */
@Command(
        name = "gateway",
        description = "Manage gateways, which export volumes by NBD and NVMe/TCP.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {GatewayCommands.Ls.class, GatewayRemoveCommand.class})
public final class GatewayCommands {
    @Command(
            name = "ls",
            description = "List the gateways and the hosts' NVMe paths through them.",
            footer = {"", "Example:", "  mirach gateway ls"})
    static final class Ls extends ReadCommand<Ls.Shown> {
        /** JSON has the gateways alone. */
        record Shown(@JsonValue List<GatewayView> gateways, List<HostOrderView> hosts) {}

        @Override
        protected AdminCall request() {
            return AdminCall.get(Routes.GATEWAYS);
        }

        @Override
        protected Shown fetch(AdminClient client) {
            return new Shown(client.gateways(), new HostClient(client).all());
        }

        @Override
        protected void print(Shown shown, PrintWriter out) {
            List<GatewayView> gateways = shown.gateways();
            Table table = new Table("NAME", "STATE", ">SEEN", "HOST", "LISTENS AT", "VOLUMES");
            for (GatewayView g : gateways) {
                table.row(
                        g.name(),
                        g.state(),
                        Wording.age(g.lastSeenMs()),
                        g.host(),
                        uris(g),
                        String.join(" ", g.volumes()));
            }
            table.print(out, "");
            for (GatewayView g : gateways) {
                g.ended()
                        .forEach(
                                e ->
                                        out.println(
                                                "gateway "
                                                        + g.name()
                                                        + " no longer offers "
                                                        + e.volume()
                                                        + ": "
                                                        + e.reason()));
            }
            HostPaths.printBelow(shown.hosts(), out);
        }
    }

    static String uris(GatewayView gateway) {
        return Stream.concat(gateway.nbdUris().stream(), gateway.nvmeUris().stream())
                .collect(Collectors.joining(" "));
    }
}
