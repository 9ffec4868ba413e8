package io.mirach.ops.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DirectoryPreparationTest {
    @TempDir Path root;
    private NodeHost host;

    @BeforeEach
    void makeHost() throws IOException {
        host = new InterruptedHost(root, Files.getOwner(root).getName(), "");
        for (String each : List.of("home", "not mounted", "var/lib/mirach")) {
            Files.createDirectories(root.resolve(each));
        }
        host.append(host.file(Mount.FSTAB), "UUID=1 " + root + "/not\\040mounted ext4 nofail");
        host.append(root.resolve("used/mirach-dir.json"), "{\"dirId\":\"" + new UUID(1, 2) + "\"}");
    }

    private void prepare(String... names) throws InterruptedException {
        DiskPreparation.check(host, Stream.of(names).map(root::resolve).toList(), false)
                .prepare(Assertions::fail, new PrintWriter(Writer.nullWriter()));
    }

    @Test
    void theServiceMayWriteToEachDirectory() throws InterruptedException {
        prepare("100% ssd", "var/lib/mirach/disk-1");
        prepare("100% ssd", "used");

        assertThat(root.resolve("100% ssd")).isEmptyDirectory();
        assertThat(host.file(Sandbox.DROP_IN))
                .hasContent(
                        """
                [Service]
                ReadWritePaths="-ROOT/100%% ssd"
                ReadWritePaths="-ROOT/used"
                """
                                .replace("ROOT", root.toString()));
    }

    @ParameterizedTest
    @CsvSource({
        "etc, not empty",
        "etc/fstab, neither a block device nor a directory",
        "no/parent, there is no",
        "home/disk, systemd hides",
        "not mounted/disk, but is not mounted",
        "used/disk, inside the data directory",
        "var/lib/mirach, other files",
        "first, named twice",
        "'a\nUser=root', control characters"
    })
    void anUnfitDirectoryIsRefusedBeforeAnyChange(String name, String reason) {
        assertThatThrownBy(() -> prepare("first", name))
                .isInstanceOf(MirachException.class)
                .hasMessageContaining(reason);
        assertThat(root.resolve("first")).doesNotExist();
    }

    /** Angle brackets mark what is added. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "# disks\ndata-dirs:\n  - /a # old\n\n  # next\n  - \"/b\"<\n  - /new>\n# zones\nzone: z",
                "data-dirs:\n- /a<\n- /new>\nendpoints:\n- a:1",
                "data-dirs: [/a, '/b'<, /new> ] # all\nendpoints: [a:1]"
            })
    void aDiskIsListedOnceAndRemovedAgainInTheSameLayout(String text) throws IOException {
        host.append(host.file(ServiceConfig.FILE), text.replaceAll("<[^>]*>", ""));

        for (int run = 0; run < 2; run++) {
            assertThat(new ServiceConfig(host).addDataDir(Path.of("/new"))).isTrue();
            assertThat(host.file(ServiceConfig.FILE)).hasContent(text.replaceAll("[<>]", ""));
        }
        for (int run = 0; run < 2; run++) {
            assertThat(new ServiceConfig(host).removeDataDir(Path.of("/new"))).isTrue();
            assertThat(host.file(ServiceConfig.FILE)).hasContent(text.replaceAll("<[^>]*>", ""));
        }
    }

    @Test
    void anEditThatWouldMeanSomethingElseIsNotMade() throws IOException {
        host.append(host.file(ServiceConfig.FILE), "data-dirs: ['/a]b']");

        assertThat(new ServiceConfig(host).addDataDir(Path.of("/new"))).isFalse();
        assertThat(host.file(ServiceConfig.FILE)).hasContent("data-dirs: ['/a]b']");
    }

    @Test
    void aGeneratedConfigurationStaysOneWhenItsDisksChange() throws IOException {
        Files.createDirectories(host.file("/etc/mirach"));
        Files.writeString(
                host.file(ServiceConfig.FILE), GeneratedText.of("data-dirs:\n  - \"/a\"\n"));

        assertThat(new ServiceConfig(host).addDataDir(Path.of("/new"))).isTrue();
        assertThat(new ServiceConfig(host).removeDataDir(Path.of("/a"))).isTrue();
        assertThat(new ServiceConfig(host).removeDataDir(Path.of("/new"))).as("the last").isFalse();

        assertThat(host.file(ServiceConfig.FILE))
                .hasContent(GeneratedText.of("data-dirs:\n  - /new\n"));
    }
}
