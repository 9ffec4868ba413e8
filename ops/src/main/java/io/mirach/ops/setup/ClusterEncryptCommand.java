package io.mirach.ops.setup;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.disk.DiskEncryptionCalls;
import io.mirach.admin.disk.RecoveryKeyRequest;
import io.mirach.cli.ChangeCommand;
import io.mirach.ops.disk.RecoveryKeyFolder;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.tls.RecoveryKey;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mirach cluster encrypt}. */
@Command(
        name = "encrypt",
        description = {
            "Require encrypted disks, or replace the recovery key.",
            "The cluster gets the public half of the recovery key in DIR. If there is none, a new one is written there. From then on every new disk is encrypted; this cannot be undone.",
            "Existing disks do not change: replace those that are not encrypted, and run 'mirach disk rewrap' for the others. See docs/disk-encryption.md."
        },
        footer = {"", "Example:", "  mirach cluster encrypt /media/safe"})
@SuppressWarnings("NullAway.Init") // picocli sets the fields
final class ClusterEncryptCommand extends ChangeCommand {
    @Parameters(paramLabel = "DIR", description = "A directory on a removable or remote disk.")
    Path directory;

    @Option(
            names = {"-y", "--yes"},
            description = "Do not ask.")
    boolean yes;

    private RecoveryKeyFolder folder;

    @Override
    protected List<AdminCall> requests() {
        folder = RecoveryKeyFolder.check(Machine.of(spec).host(), directory, List.of());
        if (api.curl && folder.stored().isEmpty()) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT,
                    "--curl makes no recovery key, and " + directory + " has none");
        }
        return folder.stored().map(ClusterEncryptCommand::call).stream().toList();
    }

    private static AdminCall call(RecoveryKey key) {
        return DiskEncryptionCalls.setRecoveryKey(new RecoveryKeyRequest(key.pem()));
    }

    @Override
    protected List<AdminCall> changes(AdminClient client) {
        // A cluster that cannot be reached is told before the seconds that a new key takes.
        DiskEncryptionCalls.show(client);
        return List.of(call(folder.key(spec.commandLine().getErr())));
    }

    @Override
    protected String check(AdminClient client) {
        return plan(DiskEncryptionCalls.show(client).recoveryKey())
                .orElse("test the cluster's recovery key in " + directory);
    }

    /** Empty if the cluster has that key already. */
    private Optional<String> plan(Optional<String> present) {
        Optional<String> stored = folder.stored().map(RecoveryKey::id);
        String next = stored.map(id -> "the key " + id).orElse("a new key") + " in " + directory;
        if (present.isEmpty()) {
            return Optional.of("require encrypted disks for good, with " + next + " for recovery");
        }
        return present.equals(stored)
                ? Optional.empty()
                : Optional.of("replace the recovery key " + present.get() + " by " + next);
    }

    @Override
    protected void change(AdminClient client, PrintWriter out) throws InterruptedException {
        // No key is written that the cluster would refuse.
        requireAccepted(client);
        Optional<String> present = DiskEncryptionCalls.show(client).recoveryKey();
        Optional<String> plan = plan(present);
        if (plan.isPresent() && !yes) {
            confirm("This will " + plan.get() + ".", "encrypt");
        }
        RecoveryKey key = folder.save(spec.commandLine().getErr());
        client.calls().call(call(key));
        out.println("the cluster's recovery key is " + key.id() + ", and new disks are encrypted");
        if (plan.isPresent()) {
            out.println(
                    present.isPresent()
                            ? "Run 'mirach disk rewrap' on each node. Until then, only the earlier key opens its disks."
                            : "No existing disk has changed; see 'mirach disk encryption'.");
        }
    }
}
