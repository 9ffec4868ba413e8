package io.mirach.ops.csi.backup;

import io.mirach.admin.AdminClient;
import io.mirach.admin.VolumeView;
import io.mirach.admin.backup.BackupClient;
import io.mirach.admin.backup.BackupRestoreRequest;
import io.mirach.admin.backup.ChoiceView;
import io.mirach.admin.backup.RestoreView;
import io.mirach.admin.backup.StoredChainView;
import io.mirach.cli.CliContext;
import io.mirach.cli.ClusterChoice;
import io.mirach.cli.MirachCommand;
import io.mirach.cli.Moment;
import io.mirach.cli.PoolName;
import io.mirach.cli.backup.JobWatch;
import io.mirach.command.ExitCode;
import io.mirach.model.Printable;
import io.mirach.model.Volume;
import io.mirach.model.VolumeName;
import io.mirach.model.backup.BackupId;
import io.mirach.model.trust.Sha256;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code mirach csi restore}: finds a claim's backup, and restores it. */
@Command(
        name = "restore",
        description = {
            "Restore the backup of a claim, and print the objects that bind it.",
            "It restores to a new volume. Standard output has only a PersistentVolume and its claim, for kubectl. Safe to retry."
        },
        sortOptions = false,
        footer = {
            "",
            "Examples:",
            "  mirach csi restore shop/data --from paris | kubectl create -f -",
            "  mirach csi restore shop/data shop/yesterday --from paris --at 1d"
        })
@SuppressWarnings("NullAway.Init") // picocli sets the fields
public final class ClaimRestoreCommand implements Callable<Integer> {
    @Spec CommandSpec spec;

    @Parameters(
            index = "0",
            paramLabel = "NAMESPACE/CLAIM",
            description = "The claim that was backed up.")
    String source;

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "NEW",
            description = "The new claim, as NAMESPACE/CLAIM. Default: the same.")
    Optional<String> target = Optional.empty();

    @Option(
            names = "--from",
            required = true,
            paramLabel = "STORE",
            description = "The store's name.")
    String store;

    @Option(
            names = "--at",
            paramLabel = "TIME",
            description =
                    "Restore the newest backup taken at or before this time: 15m means 15 minutes ago, and 2027-01-31T18:00 is in UTC.")
    Optional<String> at = Optional.empty();

    @Option(
            names = "--volume",
            paramLabel = "VOLUME",
            description = "Which volume's backup, if the claim has had several.")
    Optional<String> volume = Optional.empty();

    @Option(
            names = "--alone",
            description =
                    "Allow another instant than the other volumes of its consistency group have.")
    boolean alone;

    @Mixin ClaimOptions options;

    @Option(
            names = "--project",
            paramLabel = "PROJECT",
            description = "The driver's project. Default: as in the backup.")
    Optional<String> project = Optional.empty();

    @Option(
            names = "--pool",
            paramLabel = "POOL",
            converter = PoolName.class,
            description = "The new volume's pool. Default: as in the backup.")
    Optional<String> pool = Optional.empty();

    @Option(
            names = "--endpoint",
            paramLabel = "NODES",
            description = "The nodes' HTTP addresses, or unix:PATH, as for other commands.")
    Optional<String> endpoint = Optional.empty();

    @Override
    public Integer call() throws InterruptedException {
        Claim old = Claim.parse(source);
        Claim claim = target.map(Claim::parse).orElse(old);
        ClaimChain.checkStore(store);
        if (!project.map(VolumeName::isValid).orElse(true)) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "not the name of a project: '" + project.orElseThrow() + "'")
                    .withRemedy("mirach project ls");
        }
        Claim.Use use = options.use();
        Optional<Long> atMs = at.map(text -> Moment.of(() -> spec).pastMs("--at", text));
        CliContext context = MirachCommand.contextOf(spec);
        AdminClient admin = new ClusterChoice(context, endpoint).client().forOneTask();

        BackupId backup = choose(admin, old, atMs);
        // The same for a retry, and never that of the volume that was backed up.
        String identity =
                String.join(
                        "/",
                        backup.chain().toString(),
                        Long.toString(backup.number()),
                        claim.toString(),
                        project.orElse(""));
        String name = "csi-" + Sha256.ofText(identity).substring(0, 32);
        BackupClient backups = new BackupClient(admin);
        RestoreView restore =
                earlier(admin, name).orElseGet(() -> backups.restore(request(backup, name)));
        // Before the volume opens, or a policy would back it up as the old claim.
        VolumeView restored = claim.tag(admin, name);
        new JobWatch(spec, backups).restore(restore);
        claim.print(restored, use, spec.commandLine().getOut());
        return ExitCode.OK.number();
    }

    private BackupId choose(AdminClient admin, Claim old, Optional<Long> atMs) {
        List<StoredChainView> stored = new BackupClient(admin).storedChains(store);
        List<ClaimChain> chains = ClaimChain.in(stored, spec.commandLine().getErr());
        boolean allKnown = stored.stream().allMatch(chain -> chain.problem().isEmpty());
        String name = ClaimChain.volumeOf(chains, old, volume, allKnown);
        ChoiceView choice =
                new BackupClient(admin).choice(store, name, atMs, Optional.empty(), false);
        choice.warnings().forEach(this::warn);
        return choice.backup();
    }

    private Optional<RestoreView> earlier(AdminClient admin, String name) {
        List<Long> ids =
                admin.volumes().stream()
                        .filter(each -> each.name().equals(name))
                        .filter(each -> each.state() != Volume.State.DELETING)
                        .map(VolumeView::id)
                        .toList();
        Optional<RestoreView> found =
                new BackupClient(admin)
                        .restores().stream().filter(each -> ids.contains(each.id())).findFirst();
        if (found.filter(each -> each.state() == RestoreView.State.DONE).isPresent()) {
            warn("volume " + name + " was restored earlier, and is kept as it is now");
        }
        return found;
    }

    private BackupRestoreRequest request(BackupId backup, String name) {
        return new BackupRestoreRequest(
                store,
                backup.chain().toString(),
                Optional.empty(),
                Optional.of(backup.number()),
                Optional.of(name),
                project,
                pool,
                false,
                alone);
    }

    private void warn(String text) {
        spec.commandLine().getErr().println(Printable.line("warning: " + text));
        spec.commandLine().getErr().flush();
    }
}
