package io.mirach.key;

import static io.mirach.testing.Failures.fails;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.ErrorCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KeyFilesTest {
    private final byte[] plain = KeyBytes.random(32);

    @TempDir Path folder;
    private KeyFiles files;
    private String key;
    private WrappedKey wrapped;

    @BeforeEach
    void create() {
        files = new KeyFiles(folder.resolve("keys"));
        key = files.create();
        wrapped = files.wrap(key, plain);
    }

    @Test
    void oldVersionsWorkUntilTheirLinesAreDeleted() throws IOException {
        files.rotate(key);
        WrappedKey newer = files.wrap(key, plain);
        assertThat(files.unwrap(wrapped)).isEqualTo(plain);
        assertThat(Stream.of(wrapped, newer).filter(files::isByNewest)).containsExactly(newer);
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(files.fileOf(key))))
                .isEqualTo("rw-------");

        Files.writeString(files.fileOf(key), Files.readAllLines(files.fileOf(key)).get(1));
        files.rotate(key);
        assertThat(files.unwrap(newer)).isEqualTo(plain);
        fails(ErrorCode.NO_SUCH_KEY, "lacks a version", () -> files.unwrap(wrapped));
    }

    @Test
    void whatIsDamagedNeverUnwraps() throws IOException {
        for (String text : List.of("", "?", wrapped.wrapped().substring(4))) {
            fails(
                    ErrorCode.NO_SUCH_KEY,
                    "wrong key",
                    () -> files.unwrap(new WrappedKey(key, text, wrapped.check())));
        }
        fails(
                ErrorCode.NO_SUCH_KEY,
                "something else",
                () -> files.unwrap(new WrappedKey(key, wrapped.wrapped(), "0")));
        Files.writeString(files.fileOf(key), "SECRET");
        fails(ErrorCode.NO_SUCH_KEY, "not a key", () -> files.unwrap(wrapped));
        assertThat(files.absence(key)).isEmpty();
    }

    @Test
    void aDestroyedKeyIsOverwrittenAndStaysAway() throws IOException {
        Path blocks = Files.createLink(folder.resolve("link"), files.fileOf(key));
        assertThat(files.destroy(key)).isEqualTo(files.destroy(key));
        assertThat(Files.readAllBytes(blocks)).containsOnly(0);
        fails(ErrorCode.NO_SUCH_KEY, "no key file", () -> files.wrap(key, plain));
        fails(ErrorCode.NO_SUCH_KEY, "no key file", () -> files.rotate(key));
        assertThat(files.absence(key)).isPresent();
    }

    @Test
    void aMissingFolderProvesNoAbsence() {
        fails(
                ErrorCode.KEY_UNAVAILABLE,
                "does not exist",
                () -> new KeyFiles(folder.resolve("unmounted")).absence(key));
    }

    @Test
    void aLinkHasTheIdentityOfItsFileAndACopyHasAnother(@TempDir Path root) throws IOException {
        KeyFiles own = new KeyFiles(root.resolve("own"));
        String key = own.create();
        KeyFiles linked = new KeyFiles(Files.createDirectory(root.resolve("linked")));
        KeyFiles copied = new KeyFiles(Files.createDirectory(root.resolve("copied")));
        assertThat(copied.identityOf(key)).isEmpty();
        Files.createLink(linked.fileOf(key), own.fileOf(key));
        Files.copy(own.fileOf(key), copied.fileOf(key), StandardCopyOption.COPY_ATTRIBUTES);
        assertThat(own.identityOf(key))
                .isEqualTo(linked.identityOf(key))
                .isNotEqualTo(copied.identityOf(key));
    }
}
