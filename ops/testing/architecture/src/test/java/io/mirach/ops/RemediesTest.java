package io.mirach.ops;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.cli.CliContext;
import io.mirach.cli.MirachCli;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** Commands and options that remedies, messages and help texts name, against the real ones. */
class RemediesTest {
    private static final CommandLine MIRACH =
            MirachCli.commandLine(CliContext.ofProcess(), MirachCli.installed());

    /** A command ends at punctuation, or where the next one begins. */
    private static final Pattern COMMAND =
            Pattern.compile("(?<![\\w/.-])mirach ((?:(?!mirach |[,:.] )[^';|#()`\n])+)");

    private static final Pattern OPTION = Pattern.compile("(?<![\\w-])--[a-z][a-z-]*");
    private static List<SourceText> texts;

    @BeforeAll
    static void read() throws IOException {
        List<Path> files = new ArrayList<>();
        for (Path file : ManualTest.sources()) {
            if (file.toString().endsWith(".java")
                    && Stream.of("mirach ", " --", "withRemedy")
                            .anyMatch(Files.readString(file)::contains)) {
                files.add(file);
            }
        }
        texts = SourceText.in(files);
    }

    @Test
    void everyCommandThatIsNamedExistsWithItsOptions() {
        assertThat(texts)
                .filteredOn(each -> COMMAND.matcher(each.text()).find())
                .hasSizeGreaterThan(300);
        assertThat(
                        texts.stream()
                                .flatMap(
                                        each ->
                                                faults(each.text())
                                                        .map(fault -> fault + " in " + each)))
                .isEmpty();
    }

    @Test
    void wrongCommandsAreFound() {
        assertThat(
                        faults(
                                "see 'mirach volume lst', or mirach logout --endpoint X; mirach detach X --force"))
                .containsExactly("lst", "--endpoint");
    }

    /** Outside the files of commands, it may be an option of any. */
    @Test
    void anOptionByItselfBelongsToTheCommandThatAdvisesIt() {
        List<CommandLine> all = below(MIRACH).toList();
        List<String> faults = new ArrayList<>();
        for (SourceText remedy : texts.stream().filter(SourceText::isRemedy).toList()) {
            List<CommandLine> own =
                    all.stream()
                            .filter(
                                    command ->
                                            command.getCommand()
                                                    .getClass()
                                                    .getNestHost()
                                                    .getSimpleName()
                                                    .equals(remedy.file()))
                            .toList();
            List<CommandLine> meant = own.isEmpty() ? all : own;
            OPTION.matcher(COMMAND.matcher(remedy.text()).replaceAll(""))
                    .results()
                    .map(MatchResult::group)
                    .filter(option -> meant.stream().noneMatch(command -> has(command, option)))
                    .forEach(option -> faults.add(option + " in " + remedy));
        }
        assertThat(faults).isEmpty();
    }

    @Test
    void anExampleOfAnEndpointHasThePortOfTheApi() {
        assertThatThrownBy(() -> HttpEndpoint.parse("node1:"))
                .isInstanceOfSatisfying(
                        MirachException.class, e -> assertThat(e.remedy()).endsWith(":7480"));
    }

    private static Stream<CommandLine> below(CommandLine command) {
        return Stream.concat(
                Stream.of(command),
                command.getSubcommands().values().stream().flatMap(RemediesTest::below));
    }

    private static boolean has(CommandLine command, String option) {
        return command.getCommandSpec().optionsMap().containsKey(option)
                || command.getCommandSpec().negatedOptionsMap().containsKey(option);
    }

    private static Stream<String> faults(String text) {
        return COMMAND.matcher(text).results().flatMap(found -> wrongWord(found.group(1)).stream());
    }

    private static Optional<String> wrongWord(String line) {
        CommandLine command = MIRACH;
        for (String word : line.strip().split("[ =.]+", -1)) {
            boolean runs =
                    command.getCommand() instanceof Callable
                            || command.getCommand() instanceof Runnable;
            if (command.getSubcommands().containsKey(word)) {
                command = command.getSubcommands().get(word);
            } else if (word.matches("--?[a-z][a-z-]*")) {
                if (!has(command, word)) {
                    return Optional.of(word);
                }
            } else if (!runs) {
                // A computed word may be any subcommand.
                return Optional.of(word).filter(written -> written.matches("[a-z][a-z-]*"));
            }
        }
        return Optional.empty();
    }
}
