package io.mirach.key;

import io.mirach.model.backup.WrappedKey;
import io.mirach.model.trust.Sha256;
import io.mirach.os.Deadline;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.tls.PrivateFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Wrapping keys as files {@code NAME.key} in a folder, read at each use. A file has one line for
 * each version, the oldest first: 32 bytes in hexadecimal.
 *
 * <p>A wrapped key is Base64 of a nonce of 12 bytes, the cipher text and the tag of AES-256-GCM,
 * with the wrapping key's name as associated data. The tag tells which version it was.
 */
public final class KeyFiles implements KeyHolder {
    public static final String KIND = "file";

    private static final int NONCE_BYTES = 12;
    private static final int TAG_BYTES = 16;
    private static final int KEY_BYTES = 32;

    private final Path folder;
    private final Deadline deadline = new Deadline(Duration.ofSeconds(30));

    public KeyFiles(Path folder) {
        this.folder = folder.toAbsolutePath().normalize();
    }

    public Path fileOf(String key) {
        return folder.resolve(WrappedKey.checkName(key) + ".key");
    }

    @Override
    public String placeOf(String key) {
        return fileOf(key).toString();
    }

    @Override
    public WrappedKey wrap(String key, byte[] plain) {
        return call(() -> seal(key, newest(key), plain));
    }

    @Override
    public WrappedKey wrapLike(WrappedKey sample, byte[] plain) {
        return call(() -> seal(sample.key(), lineOf(sample, versions(sample.key())), plain));
    }

    private static WrappedKey seal(String key, String version, byte[] plain)
            throws GeneralSecurityException {
        byte[] sealed =
                Arrays.copyOf(KeyBytes.random(NONCE_BYTES), NONCE_BYTES + plain.length + TAG_BYTES);
        cipher(Cipher.ENCRYPT_MODE, key, version, sealed)
                .doFinal(plain, 0, plain.length, sealed, NONCE_BYTES);
        return new WrappedKey(
                key, Base64.getEncoder().encodeToString(sealed), KeyBytes.checkOf(plain));
    }

    @Override
    public byte[] unwrap(WrappedKey wrapped) {
        return call(
                () -> {
                    String line = lineOf(wrapped, versions(wrapped.key()));
                    return KeyBytes.checked(wrapped, open(wrapped, line).orElseThrow());
                });
    }

    @Override
    public KeyVersion versionOf(WrappedKey wrapped) {
        return call(
                () -> {
                    List<String> lines = versions(wrapped.key());
                    int index = lines.lastIndexOf(lineOf(wrapped, lines));
                    List<String> ids = lines.stream().map(KeyFiles::idOf).toList();
                    return new KeyVersion(ids.get(index), index + 1, ids.subList(0, index));
                });
    }

    /** A fingerprint, since a line's number changes when older lines are deleted. */
    private static String idOf(String line) {
        return Sha256.ofText("key-version:" + line.toLowerCase(Locale.ROOT)).substring(0, 12);
    }

    private String lineOf(WrappedKey wrapped, List<String> lines) throws GeneralSecurityException {
        for (String line : lines) {
            if (open(wrapped, line).isPresent()) {
                return line;
            }
        }
        throw KeyBytes.wrongKey(fileOf(wrapped.key()) + " is the wrong key, or lacks a version");
    }

    /**
     * Equal for every path to the file, also through links, containers and network mounts, and
     * different for each copy. Empty if there is no such file.
     */
    public Optional<String> identityOf(String key) {
        return call(
                () ->
                        Files.exists(fileOf(key))
                                ? Optional.of(
                                        Files.getAttribute(fileOf(key), "unix:ino")
                                                + " "
                                                + Files.getAttribute(fileOf(key), "unix:ctime"))
                                : Optional.empty());
    }

    /** Whether this copy's newest version has wrapped it. */
    public boolean isByNewest(WrappedKey wrapped) {
        return call(() -> open(wrapped, newest(wrapped.key())).isPresent());
    }

    private String newest(String key) throws IOException {
        List<String> versions = versions(key);
        return versions.get(versions.size() - 1);
    }

    private static Optional<byte[]> open(WrappedKey wrapped, String version)
            throws GeneralSecurityException {
        try {
            byte[] sealed = Base64.getDecoder().decode(wrapped.wrapped());
            return sealed.length < NONCE_BYTES + TAG_BYTES
                    ? Optional.empty()
                    : Optional.of(
                            cipher(Cipher.DECRYPT_MODE, wrapped.key(), version, sealed)
                                    .doFinal(sealed, NONCE_BYTES, sealed.length - NONCE_BYTES));
        } catch (AEADBadTagException | IllegalArgumentException notByThisVersion) {
            return Optional.empty();
        }
    }

    private static Cipher cipher(int mode, String key, String version, byte[] sealed)
            throws GeneralSecurityException {
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
        cipher.init(
                mode,
                new SecretKeySpec(HexFormat.of().parseHex(version), "AES"),
                new GCMParameterSpec(TAG_BYTES * Byte.SIZE, sealed, 0, NONCE_BYTES));
        cipher.updateAAD(key.getBytes(StandardCharsets.US_ASCII));
        return cipher;
    }

    private List<String> versions(String key) throws IOException {
        List<String> lines =
                read(key)
                        .orElseThrow(() -> KeyBytes.wrongKey(missing(key)))
                        .lines()
                        .map(String::strip)
                        .filter(line -> !line.isEmpty())
                        .toList();
        if (lines.isEmpty() || !lines.stream().allMatch(line -> line.matches("\\p{XDigit}{64}"))) {
            throw KeyBytes.wrongKey(
                    fileOf(key) + " is not a key: each line must have 64 hexadecimal digits");
        }
        return lines;
    }

    private Optional<String> read(String key) throws IOException {
        Optional<String> text = PrivateFiles.read(fileOf(key));
        // What is not mounted may come back.
        if (text.isEmpty() && !Files.isDirectory(folder)) {
            throw new NoSuchFileException(folder.toString());
        }
        if (text.isEmpty() && Files.isSymbolicLink(fileOf(key))) {
            throw new NoSuchFileException(Files.readSymbolicLink(fileOf(key)).toString());
        }
        return text;
    }

    private String missing(String key) {
        return "there is no key file " + fileOf(key);
    }

    @Override
    public Optional<String> absence(String key) {
        return call(() -> read(key)).isPresent() ? Optional.empty() : Optional.of(missing(key));
    }

    /** Also makes the folder. */
    @Override
    public String create() {
        String key = KIND + "-" + KeyBytes.randomHex(16);
        return call(
                () -> {
                    PrivateFiles.makeFolder(folder);
                    PrivateFiles.replace(fileOf(key), KeyBytes.randomHex(KEY_BYTES) + "\n");
                    return key;
                });
    }

    /** Appends: replacing the file would lose one of two rotations, and leave old blocks behind. */
    @Override
    public void rotate(String key) {
        call(
                () -> {
                    versions(key);
                    String gap = Files.readString(fileOf(key)).endsWith("\n") ? "" : "\n";
                    return Files.writeString(
                            fileOf(key),
                            gap + KeyBytes.randomHex(KEY_BYTES) + "\n",
                            StandardOpenOption.APPEND,
                            StandardOpenOption.SYNC);
                });
    }

    @Override
    public String destroy(String key) {
        return call(
                () -> {
                    if (read(key).isPresent()) {
                        Path file = fileOf(key);
                        Files.write(
                                file,
                                new byte[Math.toIntExact(Files.size(file))],
                                StandardOpenOption.WRITE,
                                StandardOpenOption.SYNC);
                        Files.delete(file);
                    }
                    try (FileChannel names = FileChannel.open(folder)) {
                        names.force(true);
                    }
                    return missing(key);
                });
    }

    private <T> T call(Callable<T> call) {
        try {
            return deadline.call(call);
        } catch (IOException failure) {
            throw new MirachException(
                            ErrorCode.KEY_UNAVAILABLE,
                            "cannot use the keys in " + folder + ": " + Deadline.why(failure),
                            failure)
                    .withRemedy(
                            "check that this is the folder with the key files, and that this user has access to them");
        }
    }
}
