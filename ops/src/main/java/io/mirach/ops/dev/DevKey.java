package io.mirach.ops.dev;

import io.mirach.admin.AdminClient;
import io.mirach.admin.backup.AddKeyRequest;
import io.mirach.admin.backup.BackupClient;
import io.mirach.admin.backup.KeyCheckRequest;
import io.mirach.admin.backup.KeyView;
import io.mirach.cli.Progress;
import io.mirach.key.KeyFiles;
import io.mirach.model.VolumeLabels;
import io.mirach.protocol.MirachException;
import io.mirach.tls.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** The key for a dev cluster's backups. It outlives a reset, as the backups do. */
final class DevKey {
    private static final Duration LIMIT = Duration.ofSeconds(20);

    private final KeyFiles files;
    private final Path nameFile;
    private final AdminClient admin;
    private final Progress progress;

    DevKey(DevFolder folder, AdminClient admin, Progress progress) {
        this.files = new KeyFiles(folder.keys());
        this.nameFile = folder.keys().resolve("name");
        this.admin = admin;
        this.progress = progress;
    }

    /** Its file, if the cluster uses it. A failure is only told: volumes need no key. */
    Optional<Path> ensure() throws InterruptedException {
        try {
            return checked().map(files::fileOf);
        } catch (MirachException | IOException | IllegalArgumentException e) {
            progress.tell("backups have no key yet: " + e.getMessage());
            return Optional.empty();
        }
    }

    private Optional<String> checked() throws IOException, InterruptedException {
        BackupClient client = new BackupClient(admin);

        List<KeyView> known =
                acrossElections(client::keys).stream()
                        .filter(
                                key ->
                                        key.project().equals(VolumeLabels.DEFAULT_PROJECT)
                                                && key.volume().isEmpty()
                                                && key.state() == KeyView.State.CHECKED)
                        .toList();
        Optional<String> own =
                PrivateFiles.read(nameFile)
                        .map(String::strip)
                        .filter(name -> Files.exists(files.fileOf(name)));
        if (!known.isEmpty()) {
            return own.filter(name -> known.stream().allMatch(key -> key.name().equals(name)));
        }
        String name = own.orElseGet(files::create);
        PrivateFiles.replace(nameFile, name + "\n");
        progress.watch(
                client::summary,
                now -> !now.workers().isEmpty(),
                now -> "waiting for the backup worker",
                LIMIT);
        acrossElections(
                () ->
                        client.addKey(
                                        new AddKeyRequest(
                                                name,
                                                Optional.of(VolumeLabels.DEFAULT_PROJECT),
                                                Optional.empty()))
                                .sample()
                                .map(
                                        sample ->
                                                client.checkKey(
                                                        name,
                                                        new KeyCheckRequest(
                                                                HexFormat.of()
                                                                        .formatHex(
                                                                                files.unwrap(
                                                                                        sample)),
                                                                Optional.empty()))));
        return Optional.of(name);
    }

    private <T> T acrossElections(Supplier<T> repeatable) throws InterruptedException {
        return progress.watch(repeatable, any -> true, any -> "", LIMIT);
    }
}
