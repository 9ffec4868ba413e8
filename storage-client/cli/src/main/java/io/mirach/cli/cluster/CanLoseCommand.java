package io.mirach.cli.cluster;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.LossView;
import io.mirach.admin.Routes;
import io.mirach.cli.ReadCommand;
import io.mirach.command.ExitCode;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code mirach ok-to-stop}. */
@Command(
        name = "ok-to-stop",
        description = {
            "Check whether a node can safely be stopped or lost now.",
            "Exits with 0 only if every group would stay available without the"
                    + " node, with all acknowledged writes."
        },
        footer = {
            "",
            "Example:",
            "  mirach ok-to-stop node-2 && ssh node-2 systemctl restart mirach-node"
        })
public final class CanLoseCommand extends ReadCommand<LossView> {
    @Parameters(paramLabel = "NODE", description = "The node's name.")
    String node;

    @Override
    protected AdminCall request() {
        return AdminCall.get(Routes.ofNode(Routes.NODE_LOSS, node));
    }

    @Override
    protected LossView fetch(AdminClient client) {
        return client.loss(node);
    }

    @Override
    protected ExitCode exitCode(LossView loss) {
        return loss.safe() ? ExitCode.OK : ExitCode.REFUSED;
    }

    @Override
    protected void print(LossView loss, PrintWriter out) {
        out.println((loss.safe() ? "yes: " : "no: ") + verdict(loss));
    }

    static String verdict(LossView loss) {
        if (!loss.safe()) {
            return loss.groups().stream()
                    .filter(group -> !group.survives())
                    .map(CanLoseCommand::shortfall)
                    .collect(Collectors.joining("; "));
        }
        String served =
                loss.groups().isEmpty()
                        ? "it holds nothing"
                        : loss.groups().size() == 1
                                ? "its only group is served without it"
                                : "all of its "
                                        + loss.groups().size()
                                        + " groups are served without it";
        return loss.leads() == 0
                ? served
                : served + "; the " + loss.leads() + " that it leads pause for an election";
    }

    private static String shortfall(LossView.Group group) {
        String name = group.id() == 0 ? "the metadata group" : "pg" + group.id();
        // Only a group's leader knows who is current, so none counts while there is no leader.
        if (group.left() == 0) {
            return name
                    + " has no other member that is known to be current, or is changing its leader";
        }
        return name
                + " would have "
                + group.left()
                + " current members up, and needs "
                + group.needed();
    }

    static MirachException unsafe(LossView loss) {
        return new MirachException(
                        ErrorCode.CONFLICT,
                        "node '" + loss.node() + "' cannot be missed now: " + verdict(loss))
                .withRemedy("mirach advise");
    }
}
