package io.mirach.ops.install;

import io.mirach.command.ExitCode;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code mirach verify-install}. */
@Command(
        name = "verify-install",
        description = {
            "Verify the installed files against their checksums.",
            "Exits with 6 if a file is modified, missing or not part of the"
                    + " package, or if the signature is invalid. See docs/install.md."
        },
        footer = {
            "",
            "Examples:",
            "  mirach verify-install",
            "  mirach verify-install --key release.pub"
        })
final class VerifyInstallCommand implements Callable<Integer> {
    @Spec CommandSpec spec;

    @Option(
            names = "--key",
            paramLabel = "FILE",
            description = "The package signer's public Ed25519 key, in PEM.")
    Optional<Path> key = Optional.empty();

    @Option(
            names = "--dir",
            paramLabel = "DIR",
            defaultValue = "${sys:mirach.home:-/opt/mirach}",
            description =
                    "The installation directory. Default: the one that this command runs from.")
    Path folder;

    @Override
    public Integer call() {
        Optional<ReleaseKey> signer = key.map(ReleaseKey::read);
        Installation installation = Installation.in(folder);
        List<String> faults = new ArrayList<>();
        signer.flatMap(installation::signatureFault).ifPresent(faults::add);
        faults.addAll(installation.faults());

        PrintWriter out = spec.commandLine().getOut();
        faults.forEach(out::println);
        if (faults.isEmpty()) {
            out.println(
                    installation.fileCount()
                            + " files in "
                            + folder
                            + " are as they were packed; "
                            + (signer.isPresent()
                                    ? "the signature is good"
                                    : "no signature was checked (--key)"));
        }
        out.flush();
        return (faults.isEmpty() ? ExitCode.OK : ExitCode.UNHEALTHY).number();
    }
}
