package io.mirach.ops.csi.backup;

import io.mirach.admin.AdminClient;
import io.mirach.admin.VolumeView;
import io.mirach.admin.backup.BackupClient;
import io.mirach.cli.ClusterChoice;
import io.mirach.cli.MirachCommand;
import io.mirach.command.ExitCode;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code mirach csi bind}: gives a volume that exists to a new claim. */
@Command(
        name = "bind",
        description = {
            "Print the objects that bind a volume to a new claim.",
            "For a volume of the driver's project that no PersistentVolume names, such as a promoted standby. It tags the volume with the claim. Safe to retry."
        },
        sortOptions = false,
        footer = {"", "Example:", "  mirach csi bind db-data shop/data | kubectl create -f -"})
@SuppressWarnings("NullAway.Init") // picocli sets the fields
public final class ClaimBindCommand implements Callable<Integer> {
    private static final Pattern OBJECT_NAME =
            Pattern.compile("[a-z0-9]([a-z0-9-]*[a-z0-9])?(\\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*");

    @Spec CommandSpec spec;

    @Parameters(index = "0", paramLabel = "VOLUME", description = "The volume's name.")
    String name;

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "NAMESPACE/CLAIM",
            description = "The new claim. Default: the one in the volume's tags.")
    Optional<String> target = Optional.empty();

    @Mixin ClaimOptions options;

    @Option(names = "--force", description = "Even if the volume's tags name another claim.")
    boolean force;

    @Option(
            names = "--endpoint",
            paramLabel = "NODES",
            description = "The nodes' HTTP addresses, or unix:PATH, as for other commands.")
    Optional<String> endpoint = Optional.empty();

    @Override
    public Integer call() {
        Optional<Claim> named = target.map(Claim::parse);
        Claim.Use use = options.use();
        if (!OBJECT_NAME.matcher(name).matches()) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "a PersistentVolume cannot have the name '" + name + "'")
                    .withRemedy(
                            "rename the volume; use lowercase letters, digits and inner dashes");
        }
        AdminClient admin =
                new ClusterChoice(MirachCommand.contextOf(spec), endpoint).client().forOneTask();
        VolumeView volume = admin.volume(name);
        requireFree(admin, volume);
        Claim claim = choose(name, named, Claim.of(volume.labels().tags()), force);
        claim.print(claim.tag(admin, name), use, spec.commandLine().getOut());
        return ExitCode.OK.number();
    }

    /** Mirach cannot see PersistentVolumes, so the tags are its only sign that a claim is bound. */
    static Claim choose(
            String volume, Optional<Claim> named, Optional<Claim> tagged, boolean force) {
        if (named.isPresent() && tagged.isPresent() && !named.equals(tagged) && !force) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "the tags of volume %s name the claim %s/%s"
                                    .formatted(
                                            volume, tagged.get().namespace(), tagged.get().name()))
                    .withRemedy("if no PersistentVolume names this volume, add --force");
        }
        return named.or(() -> tagged)
                .orElseThrow(
                        () ->
                                new MirachException(
                                                ErrorCode.INVALID_ARGUMENT,
                                                "the tags of volume " + volume + " name no claim")
                                        .withRemedy(
                                                "mirach csi bind " + volume + " NAMESPACE/CLAIM"));
    }

    private void requireFree(AdminClient admin, VolumeView volume) {
        if (!volume.gateways().isEmpty()) {
            throw new MirachException(ErrorCode.VOLUME_IN_USE, "volume " + name + " is in use")
                    .withRemedy("mirach volume show " + name);
        }
        if (new BackupClient(admin)
                .standbys().stream()
                        .flatMap(standby -> standby.volumes().stream())
                        .anyMatch(member -> member.volume().equals(name))) {
            throw new MirachException(ErrorCode.CONFLICT, "volume " + name + " is still a standby")
                    .withRemedy("mirach standby promote " + name);
        }
    }
}
