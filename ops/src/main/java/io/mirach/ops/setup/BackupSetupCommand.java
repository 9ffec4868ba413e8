package io.mirach.ops.setup;

import io.mirach.admin.AdminClient;
import io.mirach.admin.backup.AddStoreRequest;
import io.mirach.admin.backup.BackupClient;
import io.mirach.cli.ClusterChoice;
import io.mirach.model.VolumeLabels;
import io.mirach.model.backup.BackupStore;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code mirach backup setup}. */
@Command(
        name = "setup",
        description = {
            "Set up backups: a worker on this machine, a store and a key.",
            "Run it as root on a node. It takes S3 credentials from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or asks for them. It is safe to run it again."
        },
        sortOptions = false,
        footer = {
            "",
            "Examples:",
            "  mirach backup setup s3://s3.example.org/backups --key-copy /media/safe",
            "  mirach backup setup /mnt/nas --key-copy /media/safe --project shop"
        })
@SuppressWarnings("NullAway.Init") // picocli sets the fields
final class BackupSetupCommand implements Callable<Integer> {
    @Spec CommandSpec spec;

    @Parameters(
            paramLabel = "ADDRESS",
            description =
                    "s3://HOST[:PORT]/BUCKET[/PREFIX], the same with s3+http://, or the full path of a directory. The bucket or directory must exist.")
    String address = "";

    @Option(
            names = "--key-copy",
            paramLabel = "DIRECTORY",
            required = true,
            description =
                    "Gets a copy of the encryption key. Keep it off site: without the key, no backup can be restored. Keys that are there already, and that the store's backups need, are installed.")
    Path keyCopy = Path.of("");

    @Option(
            names = "--name",
            paramLabel = "STORE",
            description = "The store's name. Default: the name of the bucket or directory.")
    Optional<String> name = Optional.empty();

    @Option(
            names = "--project",
            paramLabel = "PROJECT",
            description = "The project that the key is for. Default: ${DEFAULT-VALUE}.")
    String project = VolumeLabels.DEFAULT_PROJECT;

    @Option(
            names = "--trial",
            description = "Accept a store or a key's copy that would be lost with this machine.")
    boolean trial;

    @Override
    public Integer call() throws InterruptedException {
        Machine machine = Machine.of(spec);
        return machine.change(() -> setUp(machine));
    }

    private void setUp(Machine machine) throws IOException, InterruptedException {
        Service service = new Service(machine, "backup");
        StoreAccess access = StoreAccess.of(service, address, trial);
        WorkerSetup.warnIfHypervisor(machine);
        service.requireInstalled();
        AdminClient admin = new ClusterChoice(machine.context(), Optional.empty()).client();
        BackupClient backups = new BackupClient(admin);
        List<BackupStore> stores = backups.stores();
        AddStoreRequest store = access.request(name, stores);
        if (!project.equals(VolumeLabels.DEFAULT_PROJECT)
                && admin.projects().stream().noneMatch(known -> known.name().equals(project))) {
            throw new MirachException(
                            ErrorCode.NO_SUCH_PROJECT, "there is no project '" + project + "'")
                    .withRemedy("mirach project ls");
        }
        WorkerSetup worker = new WorkerSetup(service, admin);
        List<String> addresses = new ArrayList<>(List.of(store.address()));
        stores.forEach(other -> addresses.add(other.address()));
        KeyCopy keys = KeyCopy.check(machine, worker.keys(), keyCopy, addresses, trial);

        worker.configure(access, store.name());
        keys.restoreMissing(backups.keys());
        worker.start();
        machine.tell("the worker tests the store");
        BackupStore added = backups.addStore(store);
        keys.restoreForStore(backups.storedKeys(store.name()), backups.keys());
        if (!added.writable()) {
            throw new MirachException(
                            ErrorCode.STORE_FAILED,
                            "backup store "
                                    + store.name()
                                    + " was added, but the worker can only read it"
                                    + added.writeProblem()
                                            .map(why -> ": " + why.message())
                                            .orElse(""))
                    .withRemedy(
                            "give it write access and free space, then run this command again; see docs/backup-stores.md");
        }
        keys.protect(project, backups);
        PrintWriter out = spec.commandLine().getOut();
        out.println(
                "backup store " + store.name() + " is ready for the volumes of project " + project);
        out.flush();
        machine.tell(
                "next: mirach backup schedule VOLUME --to "
                        + store.name()
                        + " --every 1h --keep 7d");
    }
}
