package io.mirach.cli.access;

import io.mirach.command.CommandProvider;
import java.util.List;
import picocli.CommandLine.Command;

/** Commands about who has access. */
public final class AccessCommandProvider implements CommandProvider {
    @Command(
            name = "cluster",
            subcommands = {
                ClosingCommands.Secure.class,
                ClosingCommands.Close.class,
                ClosingCommands.Reopen.class,
                RekeyCommand.class
            })
    private static final class ClusterGroup {}

    @Command(
            name = "node",
            subcommands = {MachineCommands.InviteNode.class, MachineCommands.JoinNode.class})
    private static final class NodeGroup {}

    @Command(
            name = "gateway",
            subcommands = {
                MachineCommands.AddGateway.class,
                GatewayJoinCommand.class,
                ClientCertCommand.class
            })
    private static final class GatewayGroup {}

    @Override
    public List<Object> commands() {
        return List.of(
                new ClusterGroup(),
                new NodeGroup(),
                new GatewayGroup(),
                new LoginCommands.LogIn(),
                new LoginCommands.LogOut(),
                new ConsoleCommand(),
                new SsoCommands(),
                new UserCommands.User(),
                new UserCommands.Tokens(),
                new AccessCommands(),
                new AuthorityCommands(),
                new AuditCommands());
    }

    @Override
    public int place() {
        return 50;
    }
}
