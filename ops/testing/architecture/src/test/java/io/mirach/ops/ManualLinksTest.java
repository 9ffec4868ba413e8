package io.mirach.ops;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The links of the manual lead to files and headings that exist. */
class ManualLinksTest {
    private static final Path CHECKOUT = Path.of("../../..").toAbsolutePath().normalize();
    private static final Pattern LINK =
            Pattern.compile("(?m)(?:]\\(|^\\[[^]^]+]: +|(?:src|href)=\")(?![a-z]+:)([^\\s)\"]+)");
    private static final Pattern HEADING = Pattern.compile("(?m)^#+ +(.*\\S)");

    @TempDir Path folder;

    @Test
    @EnabledOnOs(OS.LINUX)
    void noLinkIsDeadInThePackagesOrInTheSources() throws Exception {
        Process copy =
                new ProcessBuilder(CHECKOUT + "/ops/packaging/manual", folder.toString())
                        .redirectErrorStream(true)
                        .start();
        String output = new String(copy.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(copy.waitFor()).as(output).isZero();
        List<Path> pages;
        try (Stream<Path> tree = Files.walk(folder)) {
            pages = tree.filter(f -> f.toString().endsWith(".md")).map(folder::relativize).toList();
        }
        assertThat(pages).contains(Path.of("README.md"), Path.of("docs/install.md"));
        assertThat(deadLinks(CHECKOUT, pages)).as("in the sources").isEmpty();
        assertThat(deadLinks(folder, pages)).as("in the packages").isEmpty();
    }

    @Test
    void missingFilesAndHeadingsAreFound() throws IOException {
        Files.writeString(
                folder.resolve("a.md"),
                """
                # The `disk add` command: [why](a.md)?
                ## Twice
                ## Twice
                ```
                # comment [x](code.md)
                ```
                [x](#the-disk-add-command-why) [x](a.md#twice-1) [x](https://example.org)
                [x](a.md#twice-2) [x](#comment-x) ![x](b.png) [x](..)
                """);
        assertThat(deadLinks(folder, List.of(Path.of("a.md"))))
                .containsExactly(
                        "a.md: a.md#twice-2", "a.md: #comment-x", "a.md: b.png", "a.md: ..");
    }

    private static List<String> deadLinks(Path root, List<Path> pages) throws IOException {
        List<String> dead = new ArrayList<>();
        for (Path name : pages) {
            Path page = root.resolve(name);
            Matcher link = LINK.matcher(prose(page).replaceAll("`[^`]*`", ""));
            while (link.find()) {
                String[] parts = link.group(1).split("#", 2);
                Path target = parts[0].isEmpty() ? page : page.resolveSibling(parts[0]).normalize();
                if (!target.startsWith(root)
                        || !Files.exists(target)
                        || (parts.length == 2 && !anchors(target).contains(parts[1]))) {
                    dead.add(name + ": " + link.group(1));
                }
            }
        }
        return dead;
    }

    /** The anchors that GitHub derives from the page's headings. */
    private static Set<String> anchors(Path page) throws IOException {
        Set<String> anchors = new HashSet<>();
        Matcher heading = HEADING.matcher(prose(page));
        while (heading.find()) {
            String first =
                    heading.group(1)
                            .toLowerCase(Locale.ROOT)
                            .replaceAll("]\\([^)]*\\)|[^\\p{L}\\p{N} _-]", "")
                            .replace(' ', '-');
            String anchor = first;
            for (int repeat = 1; !anchors.add(anchor); repeat++) {
                anchor = first + "-" + repeat;
            }
        }
        return anchors;
    }

    private static String prose(Path page) throws IOException {
        return Files.readString(page).replaceAll("(?ms)^ *```.*?^ *```", "");
    }
}
