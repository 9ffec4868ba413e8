package io.mirach.ops.setup;

import io.mirach.cli.CliClock;
import io.mirach.cli.CliContext;
import io.mirach.model.trust.Trust;
import io.mirach.ops.disk.NodeHost;
import io.mirach.server.security.Certificates;
import io.mirach.tls.Keyring;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** A machine below a directory, whose services are never started. */
final class FakeSystemd extends NodeHost {
    final List<String> changes = new ArrayList<>();
    final StringWriter told = new StringWriter();
    long mainPid;
    String typed = "";

    FakeSystemd(Path root) throws IOException {
        super(root, System.getProperty("user.name"));
        Files.createDirectories(file("/run/systemd/system"));
        Files.createDirectories(file("/etc/mirach"));
    }

    Machine machine() {
        return machine(Map.of());
    }

    /** Gives a service the key of a machine that has joined. */
    Keyring join(String kind, UUID clusterId) {
        Keyring keyring = Keyring.open(file("/var/lib/mirach/" + kind));
        keyring.join(
                new Trust(1, clusterId, true, "", Map.of()),
                Certificates.selfSigned("n1", keyring.makeKey(), Instant.now()));
        return keyring;
    }

    /** Makes a directory that its node's user can reach, with an identity. */
    Path dataDir(String name, UUID clusterId, String node, UUID id) throws IOException {
        Files.setPosixFilePermissions(file("/"), PosixFilePermissions.fromString("rwxr-xr-x"));
        Path dir = Files.createDirectories(file("/" + name));
        Files.writeString(
                dir.resolve("mirach-dir.json"),
                "{\"clusterId\":\"%s\",\"node\":\"%s\",\"dirId\":\"%s\"}"
                        .formatted(clusterId, node, id));
        return dir;
    }

    Machine machine(Map<String, String> environment) {
        return new Machine(
                this,
                new CliContext(
                        environment,
                        file("/root"),
                        false,
                        CliClock.system(),
                        new ByteArrayInputStream(typed.getBytes(StandardCharsets.UTF_8))),
                new PrintWriter(told));
    }

    @Override
    public String run(String program, String... arguments)
            throws IOException, InterruptedException {
        if (program.equals("journalctl")) {
            return "the service's last words";
        }
        if (!program.equals("systemctl")) {
            return super.run(program, arguments);
        }
        if (arguments[0].equals("show")) {
            return arguments[2].equals("MainPID") ? Long.toString(mainPid) : "loaded";
        }
        changes.add(String.join(" ", arguments));
        return "";
    }
}
