package io.mirach.server.security;

import static io.mirach.server.security.ClosedCluster.done;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.access.GrantRequest;
import io.mirach.client.MirachClient;
import io.mirach.model.Attachment;
import io.mirach.model.trust.Role;
import java.io.File;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** The Java client as other programs use it. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class JavaClientIT {
    private static final Path PAGE = Path.of("../docs/java-client.md");
    private static final String STRICT_VOLUME =
            """
            import io.mirach.admin.*;
            import io.mirach.protocol.Json;
            import java.util.Optional;

            class Hello {
                public static void main(String[] args) throws Exception {
                    var json = Json.mapper();
                    var labels = io.mirach.model.VolumeLabels.NONE;
                    var strict = new VolumeSettings(Optional.of(true), Optional.empty()).options();
                    var create = new CreateVolumeRequest(
                            args[1], 1 << 20, 0, labels, Optional.empty(), Optional.empty(), strict);
                    var change = new VolumeSettings(Optional.of(false), Optional.empty());
                    create = json.readValue(json.writeValueAsString(create), create.getClass());
                    change = json.readValue(json.writeValueAsString(change), change.getClass());
                    System.out.println(create.strictReads() + " " + change.strictReads().get());
                }
            }
            """;

    private ClosedCluster cluster;
    private MirachClient client;

    @BeforeAll
    void start(@TempDir Path folder) throws Exception {
        cluster = new ClosedCluster(folder, 3, Optional.empty());
        client = cluster.client("program", cluster.user(Role.ADMIN, "program"));
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    @Test
    void theExampleOfTheManualWritesReadsAndDetaches(@TempDir Path folder) throws Exception {
        runExample(folder, "scratch", libraryAlone());
    }

    @Test
    void theLibraryWorksWithTheOldestJackson(@TempDir Path folder) throws Exception {
        Path jackson = Path.of("target/oldest-jackson");
        assertThat(jackson).isDirectoryContaining("glob:**/jackson-databind-*.jar");
        String classPath = jackson + "/*" + File.pathSeparator + libraryAlone();
        runExample(folder, "older", classPath);
        assertThat(run(folder, STRICT_VOLUME, classPath, "strict")).contains("true false");
    }

    private void runExample(Path folder, String volume, String classPath) throws Exception {
        cluster.admin().createVolume(new CreateVolumeRequest(volume, 1 << 20, 0));
        String example = Files.readString(PAGE).split("```(java)?", -1)[1];
        assertThat(run(folder, example, classPath, volume)).contains("hello, volume");
        assertThat(ClosedCluster.read(done(client.attach(volume, Attachment.Mode.READ_WRITE)), 1))
                .isEqualTo('h');
    }

    /** Runs a program from its source, and returns its output. */
    private List<String> run(Path folder, String program, String classPath, String volume)
            throws Exception {
        Path source = Files.writeString(folder.resolve("Hello.java"), program);
        Path ca = Files.writeString(folder.resolve("ca.pem"), cluster.access().authority().pem());
        Path output = folder.resolve("output");
        ProcessBuilder java =
                new ProcessBuilder(
                        System.getProperty("java.home") + "/bin/java",
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        classPath,
                        source.toString(),
                        String.join(",", cluster.nodes.httpAddresses()),
                        volume);
        java.environment().put("MIRACH_CA", ca.toString());
        java.environment()
                .put(
                        "MIRACH_TOKEN",
                        cluster.access().createToken(GrantRequest.of(Role.ADMIN, volume)).token());
        Process example = java.redirectErrorStream(true).redirectOutput(output.toFile()).start();
        try {
            assertThat(example.waitFor()).as(Files.readString(output)).isZero();
        } finally {
            example.destroyForcibly();
        }
        return Files.readAllLines(output);
    }

    /** The class path that Maven gives a program which depends only on the library. */
    private static String libraryAlone() throws Exception {
        String needed =
                Files.readString(Path.of("../storage-client/library/target/library.classpath"));
        List<File> jars = Stream.of(needed.split(File.pathSeparator)).map(File::new).toList();
        assertThat(jars).hasSizeLessThan(16);
        assertThat(jars.stream().mapToLong(File::length).sum()).isLessThan(6 << 20);
        URL library = MirachClient.class.getProtectionDomain().getCodeSource().getLocation();
        return Path.of(library.toURI()) + File.pathSeparator + needed;
    }
}
