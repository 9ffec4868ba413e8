package io.mirach.ops.doctor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.mirach.admin.AdminClient;
import io.mirach.ops.doctor.Finding.Check;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import io.mirach.tls.JoinCode;
import io.mirach.tls.Token;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class BundleTest {
    private static final String BLOCK = "a guest's private block";
    private static final String START = "sshpass -p opensesame ssh n2 start";

    @TempDir Path folder;
    private List<Service> services;

    private Path write(String name, String text) throws IOException {
        Files.createDirectories(folder.resolve(name).getParent());
        return Files.writeString(folder.resolve(name), text.replace("~/", folder + "/"));
    }

    @BeforeEach
    void configure() throws IOException {
        write("disk/store/000004.log", BLOCK);
        write("state/key.pem", "the-node-key");
        write("keys/main.key", "the-wrapping-key");
        write("s3.credentials", "the-s3-key");
        services =
                List.of(
                        Service.read(
                                write(
                                        "node.yaml",
                                        """
                        name: n1 # root logs in with swordfish
                        data-dirs: [~/disk]
                        state-dir: ~/state
                        http-address: 127.0.0.1:7480
                        native-address: 127.0.0.1:7481
                        raft-address: 127.0.0.1:7482
                        labels: {ipmi: admin/calvin}
                        """)),
                        Service.read(
                                write(
                                        "gateway.yaml",
                                        """
                        name: worker
                        endpoints: [127.0.0.1:7480]
                        state-dir: ~/worker
                        backups:
                          keys: ~/keys
                          stores: {paris: {credentials-file: ~/s3.credentials}}
                        """)));
    }

    private static Map<String, String> unpack(Path archive) throws IOException {
        Map<String, String> entries = new TreeMap<>();
        try (ZipFile zip = new ZipFile(archive.toFile())) {
            for (ZipEntry entry : Collections.list(zip.entries())) {
                entries.put(
                        entry.getName(),
                        new String(
                                zip.getInputStream(entry).readAllBytes(), StandardCharsets.UTF_8));
            }
        }
        return entries;
    }

    @Test
    void itHasLogsConfigurationAndStatusButNoSecretsOrBlocks() throws IOException {
        String secret = Token.newSecret();
        String join = new JoinCode("node", secret, Map.of("n1:7480", secret)).text();
        String log =
                String.join(
                        "\n",
                        "INFO first line",
                        new Token(7, secret).text(),
                        join,
                        "-----BEGIN PRIVATE KEY-----\nMC4CAQAw\n-----END PRIVATE KEY-----",
                        "https://bob:hunter2@s3.example/b?X-Amz-Signature=5ig5ig",
                        "aws_secret_access_key = wJalr/K7MD",
                        "{\"password\": \"correct horse\"}",
                        "Authorization: Basic Ym9iOmh1",
                        "run " + START,
                        "INFO last line");
        write("node.log", log);
        Files.createSymbolicLink(
                folder.resolve("gateway.log"), folder.resolve("disk/store/000004.log"));
        byte[] status =
                Json.mapper()
                        .writeValueAsBytes(
                                Map.of(
                                        "health",
                                        "WARN",
                                        "remedies",
                                        List.of("run " + START, join),
                                        "labels",
                                        Map.of("start-command", START)));
        HttpServer node = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        node.createContext(
                "/",
                exchange -> {
                    exchange.sendResponseHeaders(200, status.length);
                    exchange.getResponseBody().write(status);
                    exchange.close();
                });
        node.start();
        Path archive;
        try {
            archive =
                    new Bundle(folder, services, List.of())
                            .write(
                                    Report.of(List.of(Check.CONFIGURATION.error("file", join, ""))),
                                    () ->
                                            new AdminClient(
                                                    List.of(
                                                            new HttpEndpoint(
                                                                    "127.0.0.1",
                                                                    node.getAddress().getPort()))),
                                    words -> Optional.of(log));
        } finally {
            node.stop(0);
        }

        Map<String, String> entries = unpack(archive);
        assertThat(entries.get("logs/node.log")).contains("first line", "s3.example", "last line");
        assertThat(entries.get("logs/journal.log")).contains("first line", "last line");
        assertThat(entries.get("config/node.yaml")).contains("127.0.0.1:7482", "ipmi");
        assertThat(entries.get("config/gateway.yaml")).contains("s3.credentials");
        assertThat(Json.mapper().readTree(entries.get("status/status.json")).get("health").asText())
                .isEqualTo("WARN");
        assertThat(entries.toString())
                .doesNotContain(
                        BLOCK,
                        "the-node-key",
                        "the-wrapping-key",
                        "the-s3-key",
                        secret,
                        join.substring(4, 30),
                        "MC4CAQAw",
                        "hunter2",
                        "5ig5ig",
                        "K7MD",
                        "horse",
                        "Ym9iOmh1",
                        "opensesame",
                        "swordfish",
                        "calvin");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(archive)))
                .isEqualTo("rw-------");
    }

    @Test
    void itSaysWhatItCouldNotCollect() throws IOException {
        Path archive =
                new Bundle(folder, services, List.of())
                        .write(
                                Report.of(List.of()),
                                () -> {
                                    throw new MirachException(
                                            ErrorCode.UNREACHABLE, "the node is down");
                                },
                                words -> Optional.empty());

        assertThat(unpack(archive).get("missing.txt"))
                .contains("the node is down", "logs/journal.log");
    }

    @Test
    void blocksAndKeysAreRefusedAsLogs() {
        for (String name :
                List.of(
                        "disk/store/000004.log",
                        "state/key.pem",
                        "keys/main.key",
                        "s3.credentials",
                        "absent.log")) {
            assertThatThrownBy(() -> new Bundle(folder, services, List.of(folder.resolve(name))))
                    .hasMessageContaining("cannot be added");
        }
    }

    @Test
    void noFileIsOverwritten() {
        assertThatThrownBy(() -> new Bundle(folder.resolve("node.yaml"), services, List.of()))
                .hasMessageContaining("already exists");
    }

    @ParameterizedTest
    @ValueSource(strings = {"bob:hunter2@proxy:3128", "http://bob:hunter2/x@proxy:3128"})
    void aProxysPasswordIsRemovedHoweverItIsWritten(String proxy) {
        assertThat(
                        new Redaction()
                                .of(Json.mapper().createObjectNode().put("proxy", proxy))
                                .toString())
                .contains("@proxy:3128")
                .doesNotContain("hunter2");
    }
}
