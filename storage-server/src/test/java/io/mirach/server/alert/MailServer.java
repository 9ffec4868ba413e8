package io.mirach.server.alert;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mirach.model.alert.MailSettings;
import io.mirach.tls.Pem;
import jakarta.mail.MessagingException;
import jakarta.mail.internet.MimeMessage;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Debian's aiosmtpd on loopback. It requires TLS and the login, unless it is plain. */
public final class MailServer implements AutoCloseable {
    public static final String USER = "mirach@example.com";
    public static final String PASSWORD = "open: s%20same@/";

    public final int port;
    private final Path folder;
    private final Process process;

    public static void assumeInstalled() {
        assumeTrue(
                Files.isDirectory(Path.of("/usr/lib/python3/dist-packages/aiosmtpd")),
                "needs Debian's python3-aiosmtpd");
    }

    public MailServer(Path parent, MailSettings.Tls tls, ServerKey key) throws IOException {
        assumeInstalled();
        folder = Files.createTempDirectory(parent, "mail");
        Files.writeString(folder.resolve("server.pem"), Pem.of(key.key()) + key.certificate());
        Path script = folder.resolve("server.py");
        try (InputStream source = MailServer.class.getResourceAsStream("/mail-server.py")) {
            Files.copy(source, script);
        }
        process =
                new ProcessBuilder(
                                "/usr/bin/python3",
                                "-Wignore",
                                script.toString(),
                                folder.toString(),
                                tls.name(),
                                USER,
                                PASSWORD)
                        .redirectError(folder.resolve("errors").toFile())
                        .start();
        String line = process.inputReader().readLine();
        if (line == null) {
            throw new IOException(Files.readString(folder.resolve("errors")));
        }
        port = Integer.parseInt(line);
    }

    public List<MimeMessage> mails() throws IOException, MessagingException {
        List<MimeMessage> mails = new ArrayList<>();
        try (Stream<Path> files = Files.list(folder)) {
            for (Path file : files.filter(f -> f.toString().endsWith(".eml")).sorted().toList()) {
                mails.add(
                        new MimeMessage(null, new ByteArrayInputStream(Files.readAllBytes(file))));
            }
        }
        return mails;
    }

    /** Whether anybody has sent it a password. */
    boolean sawLogin() {
        return Files.exists(folder.resolve("login"));
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
