package io.mirach.ops.setup;

import io.mirach.admin.AdminClient;
import io.mirach.admin.NodeView;
import io.mirach.admin.disk.DiskEncryptionCalls;
import io.mirach.admin.disk.DiskEncryptionView;
import io.mirach.cli.ClusterChoice;
import io.mirach.model.Printable;
import io.mirach.ops.disk.DiskOwner;
import io.mirach.ops.disk.EncryptedDisks;
import io.mirach.ops.disk.RecoveryKeyPair;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.tls.RecoveryKey;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code mirach disk unlock}, {@code rewrap} and {@code erase}. */
@SuppressWarnings("NullAway.Init") // picocli sets the fields
final class EncryptedDiskCommands {
    private EncryptedDiskCommands() {}

    /** A command that changes this machine's disks. */
    abstract static class OnThisMachine implements Callable<Integer> {
        @Spec CommandSpec spec;

        abstract void run(Machine machine, PrintWriter out)
                throws IOException, InterruptedException;

        @Override
        public Integer call() throws InterruptedException {
            Machine machine = Machine.of(spec);
            PrintWriter out = spec.commandLine().getOut();
            return machine.change(
                    () -> {
                        try {
                            run(machine, out);
                        } catch (IOException e) {
                            throw new MirachException(
                                            ErrorCode.INVALID_CONFIG,
                                            "cannot " + spec.name() + " the disk: " + e,
                                            e)
                                    .withRemedy(
                                            "fix the cause, then run this command again; see docs/disk-encryption.md");
                        }
                        out.flush();
                    });
        }

        static AdminClient ownNode(Machine machine) {
            return new ClusterChoice(machine.context(), Optional.empty()).ofThisNode().client();
        }
    }

    @Command(
            name = "unlock",
            description = {
                "Open an encrypted disk with the recovery key.",
                "Run it as root, after a reinstallation or on the machine that the disk has moved to. It restores the disk's key file, and mounts the disk now and at each boot. It needs no cluster, and does not keep the recovery key."
            },
            footer = {
                "",
                "Example:",
                "  mirach disk unlock /dev/nvme1n1 --recovery-key /media/safe/mirach-recovery-*.pem"
            })
    static final class Unlock extends OnThisMachine {
        @Parameters(paramLabel = "DEVICE", description = "The block device.")
        Path device;

        @Option(
                names = "--recovery-key",
                paramLabel = "FILE",
                required = true,
                description = "The file that 'mirach setup' or 'mirach cluster encrypt' wrote.")
        Path key;

        @Override
        void run(Machine machine, PrintWriter out) throws IOException, InterruptedException {
            Path point =
                    new EncryptedDisks(machine.host())
                            .unlock(device, RecoveryKeyPair.read(key), machine.err());
            out.println(Printable.line(device + " is unlocked, and mounted at " + point));
        }
    }

    @Command(
            name = "rewrap",
            description = {
                "Let the cluster's current recovery key open this node's disks.",
                "Run it as root on each node after 'mirach cluster encrypt' has replaced the key. The earlier key then no longer opens them. The disks keep serving."
            },
            footer = {"", "Example:", "  mirach disk rewrap"})
    static final class Rewrap extends OnThisMachine {
        @Override
        void run(Machine machine, PrintWriter out) throws IOException, InterruptedException {
            RecoveryKey key = currentKey(DiskEncryptionCalls.show(ownNode(machine)));
            machine.tell("the cluster's recovery key is " + key.id());
            new EncryptedDisks(machine.host()).rewrap(key, out);
        }

        static RecoveryKey currentKey(DiskEncryptionView view) {
            if (view.publicKey().isEmpty()) {
                throw new MirachException(ErrorCode.CONFLICT, "the cluster has no recovery key")
                        .withRemedy("mirach cluster encrypt DIR");
            }
            if (view.inDoubt()) {
                throw new MirachException(
                                ErrorCode.CONFLICT,
                                "the recovered metadata may have a recovery key that was lost since")
                        .withRemedy(
                                "run 'mirach cluster encrypt DIR' with your current key, and finish the recovery as docs/recovery.md says");
            }
            return RecoveryKey.parse(view.publicKey().get());
        }
    }

    @Command(
            name = "erase",
            description = {
                "Destroy the keys of an encrypted disk that was removed.",
                "Run it as root on the disk's machine. It unmounts the disk, destroys its keyslots and deletes its key file. Then nothing opens it, not even the recovery key.",
                "For a disk that is dead or gone, name its mount point. That only deletes the key file: the recovery key still opens the disk."
            },
            footer = {
                "",
                "Examples:",
                "  mirach disk erase /dev/nvme2n1",
                "  mirach disk erase /srv/mirach/disk-2"
            })
    static final class Erase extends OnThisMachine {
        @Parameters(paramLabel = "DISK", description = "The block device, or its mount point.")
        Path disk;

        @Option(
                names = {"-y", "--yes"},
                description = "Do not ask, if the cluster confirms that it has removed the disk.")
        boolean yes;

        @Override
        void run(Machine machine, PrintWriter out) throws IOException, InterruptedException {
            EncryptedDisks disks = new EncryptedDisks(machine.host());
            EncryptedDisks.Erasure plan = disks.planErasure(disk);
            String warning =
                    plan.device()
                                    .map(device -> "This destroys all keys of " + device + ".")
                                    .orElse("This deletes the key file of " + disk + ".")
                            + plan.owner().map(owner -> " " + owner.described() + ".").orElse("");
            Optional<String> doubt = doubt(machine, plan);
            if (doubt.isPresent()) {
                if (plan.listed()) {
                    throw new MirachException(
                                    ErrorCode.CONFLICT,
                                    disk
                                            + " is in /etc/fstab, and no cluster confirms that it was removed: "
                                            + doubt.get())
                            .withRemedy(
                                    "start the node. To give up the whole node, use 'mirach reset node'");
                }
                try {
                    machine.confirm(
                            warning + " No cluster confirms that the disk was removed.",
                            plan.uuid());
                } catch (MirachException refused) {
                    throw refused.withRemedy("type the disk's UUID; --yes does not replace that");
                }
            } else if (!yes) {
                machine.confirm(warning, "erase");
                // The answer may have taken hours.
                if (doubt(machine, plan).isPresent()) {
                    throw new MirachException(
                                    ErrorCode.CONFLICT,
                                    "the cluster no longer confirms that " + disk + " was removed")
                            .withRemedy("repeat the command");
                }
            }
            disks.erase(plan);
            out.println(
                    Printable.line(
                            plan.device()
                                    .map(device -> device + " is erased: no key opens it any more")
                                    .orElse(
                                            "deleted the key file of "
                                                    + disk
                                                    + "; its device is missing, so the recovery key still opens it")));
        }

        /** Empty if the cluster confirms the removal. */
        private static Optional<String> doubt(Machine machine, EncryptedDisks.Erasure plan) {
            NodeView node;
            DiskEncryptionView view;
            try {
                AdminClient own = ownNode(machine);
                node = own.node();
                view = DiskEncryptionCalls.show(own);
            } catch (MirachException noAnswer) {
                return Optional.of(noAnswer.toString());
            }
            return isRemoved(plan, node.name(), node.clusterId(), view.disks()) && !view.inDoubt()
                    ? Optional.empty()
                    : Optional.of("this node's cluster cannot tell");
        }

        /** False if this cluster cannot tell. Fails if it has the disk. */
        static boolean isRemoved(
                EncryptedDisks.Erasure plan,
                String node,
                Optional<UUID> cluster,
                List<DiskEncryptionView.Disk> members) {
            boolean allPathsKnown = true;
            for (DiskEncryptionView.Disk member : members) {
                boolean here = member.node().equals(node);
                allPathsKnown &= !here || !member.path().isEmpty();
                if (plan.owner().map(DiskOwner::dirId).equals(Optional.of(member.id()))
                        || (here
                                && plan.point()
                                        .map(Path::toString)
                                        .equals(Optional.of(member.path())))) {
                    String named = member.node() + " " + member.id();
                    throw new MirachException(
                                    ErrorCode.CONFLICT,
                                    "the cluster still has this disk, on node " + member.node())
                            .withRemedy(
                                    "mirach disk drain " + named + "; mirach disk remove " + named);
                }
            }
            if (plan.owner().isPresent()) {
                return plan.owner().map(DiskOwner::clusterId).equals(cluster);
            }
            // A disk whose content is unknown may be another node's. A missing one loses no token.
            return plan.device().isEmpty() && allPathsKnown;
        }
    }
}
