package io.mirach.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ConfigFileTest {
    record Content(String name, List<String> folders, String keep, Inner limits) {}

    record Inner(String memory, Integer threads) {}

    record Settings(String name, List<Path> folders, Duration keep, long memoryBytes) {}

    private static final String TEXT =
            "name: Büro\nfolders: [/a, '/b c']\nkeep: 7d\nlimits:\n  memory: 1.5GiB\n";
    private static final Settings MEANING =
            new Settings(
                    "Büro", List.of(Path.of("/a"), Path.of("/b c")), Duration.ofDays(7), 3L << 29);

    @TempDir Path temp;

    private Settings read(byte[] bytes) throws IOException {
        Path file = temp.resolve("x.yaml");
        Files.write(file, bytes);
        return ConfigFile.read(
                file,
                Content.class,
                c ->
                        new Settings(
                                ConfigFile.required("name", c.name()),
                                ConfigFile.required("folders", c.folders()).stream()
                                        .map(text -> ConfigFile.path("folders", text))
                                        .toList(),
                                ConfigFile.time("keep", c.keep(), Duration.ZERO),
                                c.limits() == null
                                        ? 0
                                        : ConfigFile.size(
                                                "limits.memory", c.limits().memory(), 0)));
    }

    private Settings read(String text) throws IOException {
        return read(text.getBytes(StandardCharsets.UTF_8));
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void editorsMaySaveItAsTheyDo(String charset) throws IOException {
        Charset chosen = Charset.forName(charset);
        assertThat(read(TEXT.getBytes(chosen))).isEqualTo(MEANING);
        assertThat(read(("\ufeff" + TEXT).getBytes(chosen))).isEqualTo(MEANING);
        assertThat(read(("\ufeff" + TEXT.replace("\n", "\r\n")).getBytes(chosen)))
                .isEqualTo(MEANING);
    }

    @Test
    void oneValueIsAListOfOne() throws IOException {
        assertThat(read("name: n\nfolders: /a b\n").folders()).containsExactly(Path.of("/a b"));
    }

    @Test
    void anotherEncodingIsRefusedWithTheLine() {
        assertThatThrownBy(() -> read(("a: 1\n" + TEXT).getBytes(StandardCharsets.ISO_8859_1)))
                .isInstanceOfSatisfying(
                        MirachException.class, e -> assertThat(e.remedy()).contains("UTF-8"))
                .hasMessageEndingWith("x.yaml: line 2 is not UTF-8");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "keep: soon | line 3: keep: not a time: 'soon'; write e.g.",
                "limits: {memory: 12 parsecs} | line 3: limits.memory: unknown unit",
                "limits: {memory: 10GB} | write 10GiB",
                "limits: {memory: -1GiB} | limits.memory: not a size such as 64MiB",
                "limits: {memory: 99EiB} | limits.memory: '99EiB' is not",
                "limits: {threads: many} | line 3: limits.threads",
                "kep: 1d | line 3: unknown key 'kep'",
                "'\tkeep: 1d' | line 3: while scanning for the next token: found character '\\t(TAB)'",
            })
    void whatIsWrongIsFoundByItsLine(String line, String expected) {
        assertThatThrownBy(() -> read("name: n\nfolders: [/a]\n" + line + "\n"))
                .isInstanceOfSatisfying(
                        MirachException.class,
                        e -> assertThat(e.code()).isEqualTo(ErrorCode.INVALID_CONFIG))
                .hasMessageContaining("x.yaml: ")
                .hasMessageContaining(expected);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "'' | it is empty",
                "'# none\n' | it holds no lines",
                "'name\n' | it holds no lines of the form",
                "'# two\nname:\u00a0n\n' | line 2: a no-break space",
            })
    void aFileWithoutKeysSaysWhy(String text, String why) {
        assertThatThrownBy(() -> read(text))
                .hasMessageContaining("x.yaml: ")
                .hasMessageContaining(why);
    }

    /** Each would otherwise be a new, empty folder, in which a node finds none of its data. */
    @ParameterizedTest
    @ValueSource(strings = {"~/disk", "$HOME/disk", "“/disk”", "/disk-1, /disk-2", "''"})
    void pathsThatOnlyAShellOrAnEditorUnderstandsAreRefused(String path) {
        assertThatThrownBy(() -> read("name: n\nfolders: " + path + "\n"))
                .hasMessageContaining("x.yaml: line 2: folders: ");
    }
}
