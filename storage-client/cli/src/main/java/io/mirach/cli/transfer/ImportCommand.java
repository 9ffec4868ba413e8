package io.mirach.cli.transfer;

import io.mirach.cli.ApiOptions;
import io.mirach.cli.ByteSize;
import io.mirach.cli.MirachCommand;
import io.mirach.cli.PoolName;
import io.mirach.cli.TemporaryLogin;
import io.mirach.command.ExitCode;
import io.mirach.model.VolumeName;
import io.mirach.model.trust.Role;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.transfer.VolumeImport;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code mirach volume import}. */
@Command(
        name = "import",
        description = {
            "Create a volume from a disk image, or apply an incremental export.",
            "Zeroes in the image take no space. If the import fails or is"
                    + " interrupted, the new volume is deleted.",
            "An incremental export file (made with --from; see"
                    + " docs/export-files.md) is applied to an existing volume, after a"
                    + " check that the volume has the base snapshot's content. Afterwards"
                    + " the volume has a snapshot with the exported snapshot's name.",
            "The formats qcow2, vmdk, vhd, vhdx, vdi, qed and ova need qemu-img,"
                    + " and compressed images need their decompressor. The format is never"
                    + " guessed from the content, but files that are truncated or are not"
                    + " disk images are refused."
        },
        footer = {
            "",
            "Examples:",
            "  mirach volume import debian-12.qcow2 golden",
            "  mirach volume import disk.raw vm1 --size 40GiB",
            "  mirach volume import disk.raw.zst vm1",
            "  ssh HOST cat /dev/vg0/disk | mirach volume import - vm1 --size 40GiB",
            "  mirach volume import vm1-monday.mbk vm1-copy",
            "  ssh HOST mirach volume export vm1@monday - --from sunday |"
                    + " mirach volume import - vm1-copy --format backup"
        })
@SuppressWarnings("NullAway.Init") // picocli sets the fields
final class ImportCommand implements Callable<Integer> {
    @Spec CommandSpec spec;

    @Mixin ApiOptions api;

    @Parameters(index = "0", paramLabel = "FILE", description = "The image; - for standard input.")
    String file;

    @Parameters(index = "1", paramLabel = "VOLUME", description = "The volume's name.")
    String name;

    @Option(
            names = {"-s", "--size"},
            paramLabel = "SIZE",
            description = "The volume's size. Default: the image's virtual size.")
    Optional<String> size = Optional.empty();

    @Option(
            names = "--format",
            paramLabel = "FORMAT",
            description =
                    "The file format: raw, backup, qcow2, vmdk, vhd, vhdx, vdi, qed or"
                            + " ova. For a compressed raw or backup file: gzip, xz, zstd, bzip2,"
                            + " lz4, lzip or lzop. An explicit 'raw' imports any bytes unchanged."
                            + " Default: from the file name, or else raw.")
    Optional<String> format = Optional.empty();

    @Option(
            names = "--pool",
            paramLabel = "POOL",
            converter = PoolName.class,
            description = "The new volume's pool. Default: the pool 'default'.")
    Optional<String> pool = Optional.empty();

    @Option(
            names = "--project",
            paramLabel = "PROJECT",
            converter = ProjectName.class,
            description = "The new volume's project. Default: the project 'default'.")
    Optional<String> project = Optional.empty();

    @Option(
            names = "--dry-run",
            description =
                    "Check the file and the cluster and show what would happen, without"
                            + " changing anything.")
    boolean dryRun;

    @Override
    public Integer call() throws InterruptedException {
        CommandSupervisor supervisor = new CommandSupervisor(spec);
        // Only an administrator may delete an unfinished volume permanently.
        TemporaryLogin login = api.login(Role.ADMIN);
        VolumeImport work =
                new VolumeImport(
                        new VolumeImport.Order(
                                file,
                                name,
                                size.map(text -> ByteSize.parse("--size", text)),
                                format,
                                pool,
                                project,
                                dryRun),
                        login::client,
                        supervisor);
        try (login) {
            String result =
                    supervisor.during(() -> work.run(MirachCommand.contextOf(spec).input()));
            spec.commandLine().getOut().println(result);
            spec.commandLine().getOut().flush();
            return ExitCode.OK.number();
        } catch (IOException e) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT, "cannot read " + file + ": " + e.getMessage(), e);
        }
    }

    /** Refuses a name that no project can have before the file is read. */
    static final class ProjectName implements ITypeConverter<String> {
        @Override
        public String convert(String text) {
            return VolumeName.check(text);
        }
    }
}
