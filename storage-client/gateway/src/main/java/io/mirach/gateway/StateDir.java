package io.mirach.gateway;

import io.mirach.config.HostName;
import io.mirach.model.trust.Sha256;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.tls.PrivateFiles;
import io.mirach.tls.Token;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/**
 * The folder that makes a gateway the same one after a restart: it keeps the owner secret. Locked
 * while a process uses it, since two processes with one secret would fence each other in turns.
 */
final class StateDir implements AutoCloseable {
    private static final String SECRET_FILE = "owner-secret";
    private static final String LOCK_FILE = "lock";
    private static final int SECRET_BYTES = 32;
    private static final Path BOOT_ID = Path.of("/proc/sys/kernel/random/boot_id");
    private static final int PLACE_DIGITS = 16;

    private final FileChannel lockChannel;
    private final String ownerSecret;
    private final String place;

    private StateDir(FileChannel lockChannel, String ownerSecret, String place) {
        this.place = place;
        this.lockChannel = lockChannel;
        this.ownerSecret = ownerSecret;
    }

    /** Opens the folder, making it and the secret at the first start. */
    static StateDir open(Path folder) {
        try {
            // A link to a folder is one, too; Java 17 refuses to make what is there as a link.
            if (!Files.isDirectory(folder)) {
                Files.createDirectories(folder, onlyOwner("rwx------"));
            }
            FileChannel lockChannel = lock(folder);
            try {
                return new StateDir(lockChannel, secret(folder), placeOf(folder));
            } catch (IOException | RuntimeException failure) {
                lockChannel.close();
                throw failure;
            }
        } catch (IOException failure) {
            throw new MirachException(
                    ErrorCode.INVALID_CONFIG,
                    "cannot use state-dir " + folder + ": " + failure,
                    failure);
        }
    }

    private static FileChannel lock(Path folder) throws IOException {
        FileChannel channel =
                FileChannel.open(
                        folder.resolve(LOCK_FILE),
                        Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE),
                        onlyOwner("rw-------"));
        FileLock lock;
        try {
            lock = channel.tryLock();
        } catch (OverlappingFileLockException sameProcess) {
            lock = null;
        } catch (IOException failure) {
            channel.close();
            throw failure;
        }
        if (lock == null) {
            channel.close();
            throw new MirachException(
                    ErrorCode.INVALID_CONFIG, "another gateway runs with state-dir " + folder);
        }
        return channel;
    }

    /** Names the lock: this file, under this running kernel. */
    private static String placeOf(Path folder) throws IOException {
        String machine =
                Files.isReadable(BOOT_ID) ? Files.readString(BOOT_ID) : HostName.find().orElse("");
        Object file =
                Files.readAttributes(folder.resolve(LOCK_FILE), BasicFileAttributes.class)
                        .fileKey();
        return Sha256.ofText(machine + file).substring(0, PLACE_DIGITS);
    }

    private static String secret(Path folder) throws IOException {
        Path file = folder.resolve(SECRET_FILE);
        try {
            String secret = Files.readString(file).strip();
            if (!secret.matches("[0-9a-f]{" + 2 * SECRET_BYTES + "}")) {
                throw new MirachException(
                                ErrorCode.INVALID_CONFIG, file + " does not hold an owner secret")
                        .withRemedy(
                                "restore it; without it this gateway cannot resume its attachments");
            }
            return secret;
        } catch (NoSuchFileException firstStart) {
            return newSecret(file);
        }
    }

    /**
     * Durable before its first use: an attachment made under a lost secret could not be resumed.
     */
    private static String newSecret(Path file) throws IOException {
        String secret = Token.newSecret();
        PrivateFiles.replace(file, secret + "\n");
        return secret;
    }

    private static FileAttribute<Set<PosixFilePermission>> onlyOwner(String permissions) {
        return PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions));
    }

    /** See {@link io.mirach.protocol.cluster.GatewayRun#place}. */
    String place() {
        return place;
    }

    String ownerSecret() {
        return ownerSecret;
    }

    @Override
    public void close() {
        try {
            lockChannel.close();
        } catch (IOException failure) {
            throw new MirachException(
                    ErrorCode.INTERNAL, "cannot release the state-dir: " + failure, failure);
        }
    }
}
