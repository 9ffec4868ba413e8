package io.mirach.ops.setup;

import io.mirach.admin.access.FoundRequest;
import io.mirach.admin.access.FoundingView;
import io.mirach.admin.access.RekeyRequest;
import io.mirach.admin.access.RekeyView;
import io.mirach.cli.Secrets;
import io.mirach.cli.access.RekeyCommand;
import io.mirach.ops.disk.EncryptedDisks;
import io.mirach.ops.disk.RecoveryKeyFolder;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.tls.RecoveryKey;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code mirach setup}. */
@Command(
        name = "setup",
        description = {
            "Set up the first node of a new cluster.",
            "Run it as root. It checks the machine, prepares the disks, writes /etc/mirach/node.yaml and starts the node. Then it prints a join command for each other node. It is safe to run it again."
        },
        sortOptions = false,
        footer = {
            "",
            "Examples:",
            "  mirach setup --disk /dev/nvme1n1",
            "  mirach setup --disk /dev/sdb --disk /dev/sdc --address 10.0.0.1 --yes",
            "  mirach setup --disk /dev/nvme1n1 --encrypt /media/safe",
            "  mirach setup --rekey --disk /dev/nvme1n1    # all systems were reinstalled"
        })
@SuppressWarnings("NullAway.Init") // picocli sets the fields
final class SetupCommand implements Callable<Integer> {
    @Spec CommandSpec spec;

    @Mixin NodeOptions options = new NodeOptions();

    @Option(
            names = "--nodes",
            paramLabel = "N",
            defaultValue = "3",
            description =
                    "How many nodes form the cluster; more can join later. Default: ${DEFAULT-VALUE}.")
    int nodes;

    @Option(
            names = "--placement-groups",
            paramLabel = "N",
            description =
                    "A fixed number for the default pool. By default the number grows with the disks.")
    int placementGroups;

    @Option(
            names = "--encrypt",
            paramLabel = "DIR",
            description =
                    "Encrypt all disks of the cluster with LUKS, and write the recovery key into this directory on a removable or remote disk. See docs/disk-encryption.md.")
    Optional<Path> encrypt = Optional.empty();

    @Option(
            names = "--rekey",
            description =
                    "Bring back the cluster that is on the disks, after most nodes have lost their keys. Nothing is formatted.")
    boolean rekey;

    @Option(
            names = "--without",
            paramLabel = "NODE",
            description = "With --rekey: do not wait for this node, and revoke its key.")
    List<String> without = List.of();

    @Override
    public Integer call() throws InterruptedException {
        if (rekey ? options.wipe : !without.isEmpty()) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT,
                    rekey
                            ? "--rekey keeps all data, so it takes no --wipe"
                            : "--without needs --rekey");
        }
        if (rekey && encrypt.isPresent()) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "--rekey keeps the cluster's recovery key, so it takes no --encrypt")
                    .withRemedy("first open each encrypted disk with 'mirach disk unlock'");
        }
        FoundRequest request;
        try {
            request = new FoundRequest(nodes, placementGroups, Optional.empty());
        } catch (IllegalArgumentException e) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT, String.valueOf(e.getMessage()), e);
        }
        Machine machine = Machine.of(spec);
        return machine.change(rekey ? () -> rekey(machine) : () -> found(machine, request));
    }

    private void rekey(Machine machine) throws IOException, InterruptedException {
        if (options.yes) {
            machine.tell(RekeyCommand.warning(without));
        } else {
            machine.confirm(RekeyCommand.warning(without), RekeyCommand.WORD);
        }
        RekeyView view =
                new NodeSetup(machine, options, /* rekey= */ true)
                        .start(Optional.empty())
                        .rekey(new RekeyRequest(without));
        if (!view.codes().isEmpty()) {
            machine.tell("Add each node's disks to its command, with --disk.");
        }
        RekeyCommand.print(view, "mirach join", spec, machine::tell);
    }

    /** A repeated run makes no second key, which somebody could take for the cluster's. */
    Optional<RecoveryKeyFolder> keyFolder(Machine machine) throws IOException {
        if (encrypt.isEmpty()) {
            return Optional.empty();
        }
        RecoveryKeyFolder folder =
                RecoveryKeyFolder.check(machine.host(), encrypt.get(), options.disks);
        Optional<String> stored = folder.stored().map(RecoveryKey::id);
        if (new Service(machine, "node").hasJoined()) {
            if (stored.isEmpty()) {
                throw notTheClustersKey();
            }
            return Optional.of(folder);
        }
        for (String used : new EncryptedDisks(machine.host()).recoveryKeys()) {
            if (!stored.equals(Optional.of(used))) {
                throw new MirachException(
                                ErrorCode.CONFLICT,
                                "this machine's disks have the recovery key "
                                        + used
                                        + ", which is not in "
                                        + encrypt.get())
                        .withRemedy(
                                "name the directory with that key. If it is lost and the disks have no data yet, run 'mirach reset node --wipe'");
            }
        }
        return Optional.of(folder);
    }

    static MirachException notTheClustersKey() {
        return new MirachException(
                        ErrorCode.CONFLICT,
                        "this node has a cluster already, and that directory has no recovery key of it")
                .withRemedy(
                        "leave out --encrypt. To encrypt a running cluster or replace its key, use 'mirach cluster encrypt DIR'");
    }

    private void found(Machine machine, FoundRequest request)
            throws IOException, InterruptedException {
        NodeSetup setup = new NodeSetup(machine, options);
        Optional<RecoveryKeyFolder> folder = keyFolder(machine);
        folder.ifPresent(safe -> setup.encrypting(() -> safe.save(machine.err())));
        RunningNode node = setup.start(Optional.empty());
        if (node.awaitsOthers()) {
            throw new MirachException(
                            ErrorCode.ALREADY_INITIALISED,
                            "this node has joined a cluster that waits for more nodes")
                    .withRemedy(
                            "for new join tokens, run 'mirach setup' on that cluster's first node");
        }
        FoundingView view =
                node.found(
                        new FoundRequest(
                                request.nodes(),
                                request.placementGroups(),
                                folder.flatMap(RecoveryKeyFolder::stored).map(RecoveryKey::pem)));
        PrintWriter out = spec.commandLine().getOut();
        if (view.missingNodes() == 0) {
            out.println(
                    "node "
                            + node.config().name()
                            + " belongs to cluster "
                            + view.clusterId()
                            + ", which is ready");
        } else {
            machine.tell(
                    "Join each other node as root, with a token of its own, and add that node's disks with --disk.");
            machine.tell(
                    "Each token works once, within 24 hours. Unused tokens of earlier runs are revoked.");
            Secrets.printCommand(spec, "mirach join", view.codes());
        }
        out.flush();
    }
}
