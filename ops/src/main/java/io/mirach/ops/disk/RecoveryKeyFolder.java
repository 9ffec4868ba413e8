package io.mirach.ops.disk;

import io.mirach.model.Printable;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.raft.DurableFiles;
import io.mirach.tls.RecoveryKey;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** The directory that the administrator names for the recovery key. Blocks. Not thread-safe. */
public final class RecoveryKeyFolder {
    private final NodeHost host;
    private final Path directory;
    private Optional<Path> file;
    private Optional<RecoveryKeyPair> key;

    /** Takes the key in the directory, if there is one. */
    RecoveryKeyFolder(NodeHost host, Path directory) throws IOException {
        this.host = host;
        this.directory = directory;
        List<Path> files = new ArrayList<>();
        try (DirectoryStream<Path> found =
                Files.newDirectoryStream(directory, "mirach-recovery-*.pem")) {
            found.forEach(files::add);
        }
        if (files.size() > 1) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT, directory + " has several recovery keys")
                    .withRemedy(
                            "name a directory with only the key that you mean, or with none for a new key");
        }
        this.file = files.stream().findFirst();
        this.key = file.map(RecoveryKeyPair::read);
    }

    /**
     * Fails unless a key there outlasts this machine's disks. Changes nothing. The directory is not
     * created, since a missing one may be a medium that is not mounted.
     *
     * @param dataDisks devices and directories, besides those that Mirach has mounted
     */
    public static RecoveryKeyFolder check(NodeHost host, Path directory, List<Path> dataDisks) {
        if (directory.toString().isEmpty() || !Files.isDirectory(directory)) {
            throw unfit("there is no directory '" + directory + "' for the recovery key");
        }
        try {
            Path real = directory.toRealPath();
            host.requireMounted(real);
            Optional<String> objection = OutsideDisk.objection(host, real, dataDisks);
            if (objection.isPresent()) {
                throw unfit(objection.get());
            }
            return new RecoveryKeyFolder(host, real);
        } catch (IOException e) {
            throw DiskPreparation.cannot("check " + directory, e);
        }
    }

    private static MirachException unfit(String why) {
        return new MirachException(ErrorCode.INVALID_ARGUMENT, why)
                .withRemedy("name a directory on a removable or remote disk");
    }

    /** The key that is stored there. */
    public Optional<RecoveryKey> stored() {
        return file.flatMap(any -> key).map(RecoveryKeyPair::publicHalf);
    }

    /** The stored key, or else a new one that is only in memory until {@link #save}. */
    public RecoveryKey key(PrintWriter progress) {
        if (key.isEmpty()) {
            progress.println("making a recovery key");
            progress.flush();
            key = Optional.of(RecoveryKeyPair.generate());
        }
        return key.orElseThrow().publicHalf();
    }

    /** Returns the {@link #key}, once the file on the medium has decrypted a sample. */
    public RecoveryKey save(PrintWriter progress) throws InterruptedException {
        RecoveryKey wanted = key(progress);
        try {
            boolean isNew = file.isEmpty();
            Path saved = isNew ? write(key.orElseThrow()) : file.orElseThrow();
            file = Optional.of(saved);
            DurableFiles.sync(saved);
            DurableFiles.sync(directory);
            // Drops the file from the page cache, so that the test reads the medium.
            host.run("dd", "if=" + saved, "iflag=nocache", "count=0");
            String sample = UUID.randomUUID().toString();
            LuksHeader.Token token =
                    LuksHeader.Token.of(wanted, sample.getBytes(StandardCharsets.UTF_8));
            if (!RecoveryKeyPair.read(saved).unwrap(token).equals(sample)) {
                throw new IOException(saved + " does not decrypt what it should");
            }
            progress.println(
                    Printable.line(
                            (isNew ? "wrote and tested" : "tested")
                                    + " the recovery key "
                                    + saved
                                    + "; keep it off site, since it opens every disk"));
            progress.flush();
            return wanted;
        } catch (IOException e) {
            throw DiskPreparation.cannot("store the recovery key in " + directory, e);
        }
    }

    /** The name has the key's id, so no copy of it replaces another key. FAT has no hard links. */
    private Path write(RecoveryKeyPair pair) throws IOException {
        Path target = directory.resolve("mirach-recovery-" + pair.publicHalf().id() + ".pem");
        Path draft = Files.createTempFile(directory, "mirach-recovery-", ".draft");
        try {
            Files.writeString(draft, pair.pem());
            DurableFiles.sync(draft);
            return Files.move(draft, target);
        } finally {
            Files.deleteIfExists(draft);
        }
    }
}
