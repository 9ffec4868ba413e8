package io.mirach.cli;

import io.mirach.command.CommandProvider;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;

/** Puts commands of several modules into one tree, as {@link CommandProvider} describes. */
final class CommandTree {
    private static final List<List<String>> SYNONYMS =
            List.of(
                    List.of("ls", "list"),
                    List.of("rm", "remove", "delete"),
                    List.of("show", "info"));

    private CommandTree() {}

    /** The verbs that mean the same in every group, including this one. */
    static List<String> synonyms(String verb) {
        for (List<String> verbs : SYNONYMS) {
            if (verbs.contains(verb)) {
                return verbs;
            }
        }
        return List.of(verb);
    }

    /** Gives each command below {@code group} its synonyms as aliases, unless they are taken. */
    static void addSynonyms(CommandLine group) {
        for (CommandLine command : visible(group)) {
            CommandSpec spec = command.getCommandSpec();
            for (String verb : synonyms(spec.name())) {
                if (!group.getCommandSpec().subcommands().containsKey(verb)) {
                    List<String> aliases = new ArrayList<>(List.of(spec.aliases()));
                    aliases.add(verb);
                    spec.aliases(aliases.toArray(new String[0]));
                }
            }
            addSynonyms(command);
        }
    }

    /** The subcommands that the help lists, each once. */
    static List<CommandLine> visible(CommandLine group) {
        List<CommandLine> visible = new ArrayList<>();
        for (CommandLine command : group.getCommandSpec().subcommands().values()) {
            if (!command.getCommandSpec().usageMessage().hidden() && !visible.contains(command)) {
                visible.add(command);
            }
        }
        return visible;
    }

    /** The annotation of a command, which is an instance or a class. */
    static Command declared(Object command) {
        return classOf(command).getAnnotation(Command.class);
    }

    static Class<?> classOf(Object command) {
        return command instanceof Class<?> type ? type : command.getClass();
    }

    /** Adds these commands with everything below them. */
    static void add(CommandLine parent, List<Object> commands) {
        for (Object command : commands) {
            add(parent, new CommandLine(command));
        }
    }

    /** Adds {@code child} below {@code parent}, or its subcommands to the one of the same name. */
    private static void add(CommandLine parent, CommandLine child) {
        String name = child.getCommandName();
        CommandLine existing = parent.getSubcommands().get(name);
        if (existing == null) {
            parent.addSubcommand(name, child);
            return;
        }
        if (child.getSubcommands().isEmpty()) {
            throw new IllegalStateException(
                    "two commands are named '"
                            + existing.getCommandSpec().qualifiedName()
                            + "': "
                            + existing.getCommandSpec().userObject().getClass().getName()
                            + " and "
                            + child.getCommandSpec().userObject().getClass().getName());
        }
        // A command with aliases stands in the map once for each of them.
        for (CommandLine grandchild : new LinkedHashSet<>(child.getSubcommands().values())) {
            add(existing, grandchild);
        }
    }
}
