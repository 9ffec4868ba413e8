package io.mirach.cli.key;

import io.mirach.admin.backup.ErasureCertificateView;
import io.mirach.os.Deadline;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Base64;
import picocli.CommandLine.Option;

/** Saves the certificate of an erasure as the files that openssl checks. */
final class CertificateFiles {
    @Option(
            names = "--dir",
            paramLabel = "DIR",
            description = "The directory for the certificate. Default: the current directory.")
    Path folder = Path.of("");

    void save(long erasure, ErasureCertificateView view, PrintWriter out) {
        Path base = folder.toAbsolutePath().resolve("erasure-" + erasure);
        try {
            if (!Files.isDirectory(folder)) {
                Files.createDirectories(folder);
            }
            write(base + ".json", view.certificate().getBytes(StandardCharsets.UTF_8));
            if (view.signature().isEmpty() || view.signer().isEmpty()) {
                out.println(
                        "saved " + base + ".json; it is not signed, since the cluster has no CA");
                return;
            }
            // Each answer is signed anew.
            Files.write(Path.of(base + ".sig"), Base64.getDecoder().decode(view.signature().get()));
            Files.writeString(Path.of(base + ".pem"), view.signer().get());
        } catch (IOException failure) {
            out.flush();
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "cannot save the certificate: " + Deadline.why(failure),
                            failure)
                    .withRemedy("mirach key certificate " + erasure + " --dir FOLDER");
        }
        out.println(
                "saved "
                        + base
                        + ".json, its signature and its signer. To check it, in that folder:");
        out.printf(
                "openssl x509 -in %1$s.pem -pubkey -noout | openssl dgst -sha256 -verify /dev/stdin -signature %1$s.sig %1$s.json%n",
                base.getFileName());
    }

    private static void write(String name, byte[] bytes) throws IOException {
        Path file = Path.of(name);
        // It may be another cluster's.
        if (Files.exists(file)
                && Files.size(file) > 0
                && !Arrays.equals(Files.readAllBytes(file), bytes)) {
            throw new IOException(file + " exists, with other content");
        }
        Files.write(file, bytes);
    }
}
