package io.mirach.cli;

import java.lang.reflect.AnnotatedElement;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Builds only the commands that given arguments can reach. Picocli reads the options of every
 * command below the one that it is given, which takes longer than most commands run.
 */
@NullMarked
final class PartialTree {
    private PartialTree() {}

    /**
     * If the first word names a command, its siblings are left out. Otherwise the group may print
     * its help or suggest names, so each command gets at least an outline.
     *
     * @param words the arguments that follow the group's name
     */
    static void add(CommandLine group, List<Object> commands, List<String> words) {
        Map<String, List<Object>> byName = new LinkedHashMap<>();
        for (Object command : commands) {
            byName.computeIfAbsent(CommandTree.declared(command).name(), name -> new ArrayList<>())
                    .add(command);
        }
        List<List<Object>> first = new ArrayList<>();
        for (List<Object> parts : byName.values()) {
            // 'help' looks at its siblings.
            if (!words.isEmpty()
                    && isNamed(parts, words.subList(0, 1))
                    && !(parts.get(0) instanceof HelpTopicCommand)) {
                first.add(parts);
            }
        }
        for (List<Object> parts : first.isEmpty() ? byName.values() : first) {
            if (!isNamed(parts, words)) {
                group.addSubcommand(outline(parts.get(0)));
            } else if (first.isEmpty() || !parts.stream().allMatch(PartialTree::isBareGroup)) {
                CommandTree.add(group, parts);
            } else {
                List<Object> below = new ArrayList<>();
                for (Object part : parts) {
                    below.addAll(List.of(CommandTree.declared(part).subcommands()));
                }
                CommandLine next = outline(parts.get(0));
                add(next, below, words.subList(1, words.size()));
                group.addSubcommand(next);
            }
        }
    }

    /**
     * @param parts what modules contribute under one name; the first describes the command
     */
    private static boolean isNamed(List<Object> parts, List<String> words) {
        Command declared = CommandTree.declared(parts.get(0));
        for (String word : words) {
            if (CommandTree.synonyms(word).contains(declared.name())
                    || List.of(declared.aliases()).contains(word)) {
                return true;
            }
        }
        return false;
    }

    /** Whether its annotation says everything about it: it has subcommands, and no options. */
    private static boolean isBareGroup(Object command) {
        Class<?> type = CommandTree.classOf(command);
        return CommandTree.declared(command).subcommands().length > 0
                && type.getSuperclass() == Object.class
                && noneIsAnnotated(type.getDeclaredFields())
                && noneIsAnnotated(type.getDeclaredMethods());
    }

    private static boolean noneIsAnnotated(AnnotatedElement[] members) {
        for (AnnotatedElement member : members) {
            if (member.getAnnotations().length > 0) {
                return false;
            }
        }
        return true;
    }

    /** The command's names and texts, without its options and subcommands. */
    private static CommandLine outline(Object command) {
        CommandSpec spec = CommandSpec.wrapWithoutInspection(command);
        spec.updateCommandAttributes(CommandTree.declared(command), CommandLine.defaultFactory());
        return new CommandLine(spec);
    }
}
