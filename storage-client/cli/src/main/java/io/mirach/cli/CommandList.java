package io.mirach.cli;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Help.Column;
import picocli.CommandLine.Help.Column.Overflow;
import picocli.CommandLine.Help.TextTable;
import picocli.CommandLine.IHelpSectionRenderer;

/** The commands in {@code mirach --help}, grouped by task. */
final class CommandList implements IHelpSectionRenderer {
    private static final int NAME_WIDTH = 18;

    private record Task(String heading, String commands) {}

    private static List<Task> tasks() {
        return List.of(
                new Task("Set up", "setup join reset doctor dev"),
                new Task("Manage volumes", "volume snapshot trash project"),
                new Task("Connect hosts", "attach detach map unmap attachment gateway csi"),
                new Task("Back up and recover", "backup backup-store key standby"),
                new Task("Monitor", "status events alert advise df top explain console"),
                new Task("Manage the cluster", "cluster node disk pool pg rebalance ok-to-stop"),
                new Task(
                        "Control access", "login logout sso user token access ca master-key audit"),
                new Task("Test", "bench chaos verify-install"));
    }

    @Override
    public String render(Help help) {
        Map<String, CommandLine> left = new LinkedHashMap<>();
        for (CommandLine command : CommandTree.visible(help.commandSpec().commandLine())) {
            left.put(command.getCommandName(), command);
        }
        StringBuilder text = new StringBuilder();
        for (Task task : tasks()) {
            List<String> names = List.of(task.commands().split(" "));
            text.append(
                    section(
                            help,
                            task.heading(),
                            names.stream().filter(left::containsKey).map(left::get).toList()));
            names.forEach(left::remove);
        }
        return text + section(help, "Other", left.values());
    }

    private static String section(Help help, String heading, Collection<CommandLine> commands) {
        if (commands.isEmpty()) {
            return "";
        }
        int width = help.commandSpec().usageMessage().width();
        TextTable table =
                TextTable.forColumns(
                        help.colorScheme(),
                        new Column(NAME_WIDTH, 2, Overflow.SPAN),
                        new Column(width - NAME_WIDTH, 0, Overflow.WRAP));
        for (CommandLine command : commands) {
            String[] description = command.getCommandSpec().usageMessage().description();
            table.addRowValues(
                    help.colorScheme().commandText(command.getCommandName()),
                    help.colorScheme().text(description.length == 0 ? "" : description[0]));
        }
        return "\n" + heading + ":\n" + table;
    }
}
