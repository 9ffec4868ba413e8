package io.mirach.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.os.Subprocess;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.testing.ClientTool;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ImageSourceTest {
    @TempDir Path folder;

    private static byte[] random(int length) {
        byte[] bytes = new byte[length];
        new Random(length).nextBytes(bytes);
        return bytes;
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 65_535, 65_536, 65_537, 300_000})
    void whatWasReadToRecogniseAPipeIsReadAgain(int length) throws Exception {
        byte[] bytes = random(length);
        Path pipe = folder.resolve("pipe");
        ClientTool.run("mkfifo", pipe.toString()).succeeded();
        CompletableFuture<Path> writer =
                Subprocess.inBackground(() -> Files.write(pipe, bytes, StandardOpenOption.WRITE));
        try (ImageSource source = ImageSource.open(pipe)) {
            assertThat(source.beginning())
                    .isEqualTo(Arrays.copyOf(bytes, Math.min(length, 65_536)));
            assertThat(source.sizeBytes()).isEmpty();
            assertThat(source.file()).isEmpty();
            assertThat(source.bytes().readAllBytes()).isEqualTo(bytes);
            assertThatThrownBy(source::bytes).isInstanceOf(IllegalStateException.class);
        }
        writer.join();
    }

    @Test
    void aPipeCanBeReadThroughABufferInPiecesLargerThanItHolds() throws Exception {
        byte[] bytes = random(2 << 20);
        Path pipe = folder.resolve("pipe");
        ClientTool.run("mkfifo", pipe.toString()).succeeded();
        CompletableFuture<Path> writer =
                Subprocess.inBackground(() -> Files.write(pipe, bytes, StandardOpenOption.WRITE));
        try (ImageSource source = ImageSource.open(pipe)) {
            byte[] read = new byte[bytes.length];
            assertThat(new BufferedInputStream(source.bytes()).readNBytes(read, 0, read.length))
                    .isEqualTo(bytes.length);
            assertThat(read).isEqualTo(bytes);
        }
        writer.join();
    }

    @Test
    void aFileCanBeReadAgainAndAtAnyPlaceAlsoByALink() throws Exception {
        byte[] bytes = random(300_000);
        Path file = Files.write(folder.resolve("disk"), bytes);
        Path link = Files.createSymbolicLink(folder.resolve("link"), file);
        try (ImageSource source = ImageSource.open(link)) {
            assertThat(source.sizeBytes()).contains(300_000L);
            assertThat(source.bytes().readAllBytes()).isEqualTo(bytes);
            assertThat(source.bytes().readAllBytes()).isEqualTo(bytes);
            assertThat(source.bytes(100, 200).readAllBytes())
                    .isEqualTo(Arrays.copyOfRange(bytes, 100, 200));
            assertThat(source.end()).isEqualTo(Arrays.copyOfRange(bytes, 299_488, 300_000));
            assertThat(source.readAt(299_999, 10)).containsExactly(bytes[299_999]);
            source.checkUnchanged();
        }
    }

    private interface Change {
        void to(Path file) throws IOException;
    }

    private void assertNoticed(Change change) throws Exception {
        Path file = Files.write(folder.resolve("disk"), random(100_000));
        Files.setLastModifiedTime(file, FileTime.from(Instant.EPOCH));
        try (ImageSource source = ImageSource.open(file)) {
            change.to(file);
            // What was added later is no part of it.
            assertThat(source.bytes().readAllBytes().length).isLessThanOrEqualTo(100_000);
            assertThatThrownBy(source::checkUnchanged)
                    .isInstanceOfSatisfying(
                            MirachException.class,
                            e -> assertThat(e.code()).isEqualTo(ErrorCode.CONFLICT));
        }
    }

    @Test
    void aFileThatSomebodyWritesToIsNoticed() throws Exception {
        assertNoticed(file -> Files.write(file, new byte[1], StandardOpenOption.WRITE));
        assertNoticed(file -> Files.write(file, new byte[1], StandardOpenOption.APPEND));
        assertNoticed(file -> Files.write(file, new byte[5]));
        assertNoticed(
                file -> {
                    Path other = Files.write(folder.resolve("other"), random(100_000));
                    Files.move(other, file, StandardCopyOption.REPLACE_EXISTING);
                });
    }

    @Test
    void aFileThatWasDeletedMeanwhileIsReadAsItWas() throws Exception {
        Path file = Files.write(folder.resolve("disk"), random(1_000));
        try (ImageSource source = ImageSource.open(file)) {
            Files.delete(file);
            assertThat(source.bytes().readAllBytes()).isEqualTo(random(1_000));
            assertThatCode(source::checkUnchanged).doesNotThrowAnyException();
        }
    }

    @Test
    void whatCannotBeReadIsSaid() {
        assertThatThrownBy(() -> ImageSource.open(folder)).hasMessageContaining("is a folder");
        assertThatThrownBy(() -> ImageSource.open(folder.resolve("none")))
                .hasMessageContaining("there is no file");
    }

    @Test
    void aStreamOfSomebodyElseIsReadOnce() throws IOException {
        byte[] bytes = random(100_000);
        ImageSource source = ImageSource.ofStream("it", new ByteArrayInputStream(bytes));
        assertThat(source.end()).isEmpty();
        assertThat(source.bytes().readAllBytes()).isEqualTo(bytes);
    }
}
