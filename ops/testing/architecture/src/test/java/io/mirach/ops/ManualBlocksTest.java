package io.mirach.ops;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.cli.CliContext;
import io.mirach.cli.MirachCli;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** What can be said of the manual's shell blocks without running them. */
class ManualBlocksTest {
    private static final String WORD = "(?:'[^']*'|\"[^\"]*\"|[^\\s|;&<>()#'\"])++";
    private static final Pattern COMMAND =
            Pattern.compile(
                    "(?m)(?:^|[|(;&#] *|ops/bin/|-- |HOST |=\\S+ )mirach((?: +" + WORD + ")++)");

    private final CommandLine mirach =
            MirachCli.commandLine(CliContext.ofProcess(), MirachCli.installed());

    @Test
    @EnabledOnOs(OS.LINUX)
    void everyBlockIsRunOrListedAndItsCommandsParse(@TempDir Path blocks) throws Exception {
        String check = ManualTest.CHECKOUT + "/ops/testing/manual/check";
        Process list =
                new ProcessBuilder(check, "--list", blocks.toString())
                        .redirectErrorStream(true)
                        .start();
        String output = new String(list.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(list.waitFor()).as(output).isZero();
        String text = textOf(blocks);
        assertThat(COMMAND.matcher(text).results().count()).isGreaterThan(250);
        assertThat(faults(text)).isEmpty();
    }

    @Test
    void wrongCommandsAreFound() {
        assertThat(
                        faults(
                                """
                                mirach volume ls | mirach volume lst   # or: mirach volume
                                n1# mirach volume create a \\
                                    --size 'one GiB' --large
                                disk=$(mirach map db --nonsense)
                                """))
                .hasSize(3);
    }

    private static String textOf(Path blocks) throws IOException {
        List<String> texts = new ArrayList<>();
        try (Stream<Path> tree = Files.walk(blocks)) {
            for (Path block : tree.filter(Files::isRegularFile).toList()) {
                texts.add(Files.readString(block));
            }
        }
        return String.join("\n", texts);
    }

    private List<String> faults(String text) {
        String lines = text.replace("\\\n", " ");
        List<String> faults = new ArrayList<>();
        for (var command : COMMAND.matcher(lines).results().toList()) {
            try {
                mirach.parseArgs(
                        Pattern.compile(WORD)
                                .matcher(command.group(1))
                                .results()
                                .map(word -> word.group().replaceAll("['\"]", ""))
                                .toArray(String[]::new));
            } catch (CommandLine.ParameterException e) {
                faults.add("mirach" + command.group(1) + ": " + e.getMessage());
            }
        }
        return faults;
    }
}
