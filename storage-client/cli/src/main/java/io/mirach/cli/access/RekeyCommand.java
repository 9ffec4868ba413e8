package io.mirach.cli.access;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.Routes;
import io.mirach.admin.access.AccessCalls;
import io.mirach.admin.access.AccessClient;
import io.mirach.admin.access.AccessView;
import io.mirach.admin.access.RekeyRequest;
import io.mirach.admin.access.RekeyView;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.Secrets;
import io.mirach.model.Printable;
import io.mirach.model.ShellWord;
import io.mirach.model.trust.Role;
import java.io.PrintWriter;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/** {@code mirach cluster rekey}, and the words that {@code mirach setup --rekey} shares with it. */
@NullMarked
@Command(
        name = "rekey",
        description = {
            "Give the nodes new keys, after most of them have lost theirs.",
            "Start all nodes with their intact data disks, and run this command as root on one of them. It prints a join command for each other node. When all have joined, the cluster serves again, with its volumes and users. Until then, it is safe to run it again.",
            "On a new system with the packages, use 'mirach setup --rekey'. See docs/recovery.md."
        },
        footer = {
            "",
            "Examples:",
            "  mirach cluster rekey",
            "  mirach cluster rekey --without node-3",
            "  mirach cluster rekey --gateways"
        })
public final class RekeyCommand extends ChangeCommand {
    /** What the user types to confirm the {@link #warning}. */
    public static final String WORD = "rekey";

    @Option(
            names = "--without",
            paramLabel = "NODE",
            description = "Do not wait for this node, and revoke its key. Repeat it for each.")
    List<String> without = List.of();

    @Option(names = "--yes", description = "Do not ask for confirmation.")
    boolean yes;

    @Option(
            names = "--gateways",
            description = "Only print how each gateway and backup worker rejoins after the rekey.")
    boolean gateways;

    public static String warning(List<String> without) {
        return "All nodes get new keys. Every old node that does not join must be powered off, or it could still serve gateways. If no metadata member has kept its state directory, the cluster gets a new CA, and the secrets of alerts, single sign-on and NVMe mappings must be set again."
                + (without.isEmpty()
                        ? ""
                        : " Without "
                                + String.join(", ", without)
                                + ", acknowledged writes are lost if one of the other disks is an older copy.");
    }

    /**
     * @param join how a join command begins
     * @param tell gets the lines that are no commands to run on other nodes
     */
    public static void print(RekeyView view, String join, CommandSpec spec, Consumer<String> tell) {
        PrintWriter out = spec.commandLine().getOut();
        if (view.codes().isEmpty()) {
            out.println("no further node of cluster " + view.clusterId() + " has to join");
        }
        view.codes()
                .forEach(
                        (node, token) -> {
                            tell.accept("On " + node + ", as root:");
                            Secrets.printCommand(spec, join, List.of(token));
                        });
        out.flush();
        if (!view.quorum()) {
            tell.accept("These nodes are no quorum, so they also need 'mirach cluster recover'.");
        }
        tell.accept("Once the cluster is back, run 'mirach cluster rekey --gateways'.");
    }

    @Override
    protected boolean isForThisNode() {
        return !gateways;
    }

    @Override
    protected List<AdminCall> requests() {
        return List.of(
                gateways
                        ? AdminCall.get(Routes.ACCESS)
                        : AccessCalls.rekey(new RekeyRequest(without)));
    }

    @Override
    protected List<AdminCall> changes(AdminClient client) {
        // No leader decides this.
        return List.of();
    }

    @Override
    protected String check(AdminClient client) {
        return gateways
                ? "print how the gateways rejoin"
                : "begin a rekey at node "
                        + client.node().name()
                        + ", unless most metadata members are running";
    }

    @Override
    protected void change(AdminClient client, PrintWriter out) {
        AccessClient access = new AccessClient(client);
        if (gateways) {
            progress()
                    .tell(
                            "Run each command here, and what it prints on that host. Add --host where a gateway had it.");
            access.all().stream()
                    .filter(
                            each ->
                                    each.kind() == AccessView.Kind.KEY
                                            && each.role() == Role.GATEWAY)
                    .forEach(each -> out.println(Printable.line(rejoining(each))));
            return;
        }
        if (yes) {
            progress().tell(warning(without));
        } else {
            confirm(warning(without), WORD);
        }
        print(access.rekey(new RekeyRequest(without)), "mirach node join", spec, progress()::tell);
    }

    /** A token with other rights would detach the gateway's volumes. */
    static String rejoining(AccessView gateway) {
        if (gateway.backups().orElse(false)) {
            return "# backup worker "
                    + gateway.name()
                    + ": repeat 'mirach backup setup' on its host, or restart its pod";
        }
        return "mirach gateway add "
                + ShellWord.of(gateway.name())
                + " --replace"
                + gateway.projects().stream()
                        .map(project -> " --project " + ShellWord.of(project))
                        .collect(Collectors.joining())
                + gateway.ordersOf()
                        .map(project -> " --restrict-to-project " + ShellWord.of(project))
                        .orElse("");
    }
}
