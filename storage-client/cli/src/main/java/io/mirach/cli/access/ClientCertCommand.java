package io.mirach.cli.access;

import io.mirach.admin.access.AccessClient;
import io.mirach.admin.access.ClientRequest;
import io.mirach.admin.access.ClientView;
import io.mirach.cli.ClusterChoice;
import io.mirach.cli.MirachCommand;
import io.mirach.command.ExitCode;
import io.mirach.model.trust.Sha256;
import io.mirach.model.trust.Trust;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.tls.Pem;
import io.mirach.tls.PrivateFiles;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.PublicKey;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code mirach gateway client-cert}. */
@Command(
        name = "client-cert",
        description = {
            "Issue a TLS certificate for a remote NBD client.",
            "The files have the names that QEMU and libnbd expect. The private"
                    + " key is generated on this machine. The certificate is valid for two"
                    + " years; run the command again to renew it."
        },
        footer = {
            "",
            "Example:",
            "  mirach gateway client-cert host7 --dir /etc/pki/qemu",
            "  mirach attach vm1 --to host7"
        })
final class ClientCertCommand implements Callable<Integer> {
    private static final String KEY = "client-key.pem";

    @Spec CommandSpec spec;

    @Parameters(
            paramLabel = "NAME",
            description = "The client's name, for use with 'mirach attach --to'.")
    String name;

    @Option(
            names = "--dir",
            required = true,
            paramLabel = "DIR",
            description = "The directory for ca-cert.pem, client-cert.pem and client-key.pem.")
    Path folder;

    @Option(
            names = "--replace",
            description = "Revoke the key of an existing client with this name.")
    boolean replace;

    @Option(
            names = "--endpoint",
            paramLabel = "NODES",
            description = "The nodes' HTTP addresses, as for other commands; see 'mirach --help'.")
    Optional<String> endpoint = Optional.empty();

    @Override
    public Integer call() {
        AccessClient cluster =
                new AccessClient(
                        new ClusterChoice(MirachCommand.contextOf(spec), endpoint).client());
        PrintWriter out = spec.commandLine().getOut();
        ClientView issued;
        try {
            PrivateFiles.makeFolder(folder);

            ClientFolder files = new ClientFolder(folder);
            files.requireOurs(cluster.authority().pem());
            PublicKey kept = ownKey();
            Optional<KeyPair> next =
                    isRevoked(kept, cluster) ? Optional.of(Pem.newKey()) : Optional.empty();
            issued =
                    cluster.certifyClient(
                            new ClientRequest(
                                    name,
                                    Pem.of(next.map(KeyPair::getPublic).orElse(kept)),
                                    Optional.of(replace)));
            if (next.isPresent()) {
                PrivateFiles.replace(folder.resolve(KEY), Pem.of(next.get()));
                out.println(
                        "the cluster did not trust the key in "
                                + folder
                                + " any longer; it has a new one");
            }
            files.keep(issued);
        } catch (IOException e) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT, "cannot write to " + folder + ": " + e, e);
        } catch (IllegalArgumentException e) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, e.getMessage(), e);
        }

        out.println(
                folder
                        + " has the certificate of client "
                        + name
                        + ", until "
                        + Pem.certificates(issued.certificate()).get(0).getNotAfter().toInstant());
        out.flush();
        return ExitCode.OK.number();
    }

    /** The cluster does not remember the keys that it revoked before level 4. */
    private boolean isRevoked(PublicKey key, AccessClient cluster) {
        String id = Trust.idOf(Sha256.ofKey(key));
        return Files.exists(folder.resolve(ClientFolder.CERTIFICATE))
                && cluster.all().stream().noneMatch(access -> access.id().equals(id));
    }

    /** One that is there stays, so that guests keep their connections. */
    private PublicKey ownKey() throws IOException {
        Optional<String> kept = PrivateFiles.read(folder.resolve(KEY));
        if (kept.isEmpty()) {
            KeyPair made = Pem.newKey();
            PrivateFiles.replace(folder.resolve(KEY), Pem.of(made));
            return made.getPublic();
        }
        try {
            return Pem.publicKey(kept.get());
        } catch (IllegalArgumentException e) {
            throw new MirachException(
                            ErrorCode.CONFLICT, folder.resolve(KEY) + " is not Mirach's", e)
                    .withRemedy("name another folder");
        }
    }
}
