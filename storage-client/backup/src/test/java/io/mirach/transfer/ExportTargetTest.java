package io.mirach.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.model.Block;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.testing.ClientTool;
import io.mirach.testing.SparseVolume;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ExportTargetTest {
    private static final int SIZE_BYTES = 1 << 20;

    @TempDir Path folder;

    private final StringWriter said = new StringWriter();
    private final SparseVolume volume = new SparseVolume("disk", SIZE_BYTES);
    private final byte[] content = new byte[SIZE_BYTES];

    /** Data between holes. */
    @BeforeEach
    void fill() {
        Arrays.fill(content, 5 * Block.BYTES, 7 * Block.BYTES, (byte) 9);
        volume.write(
                5 * Block.BYTES, Unpooled.wrappedBuffer(content, 5 * Block.BYTES, 2 * Block.BYTES));
    }

    private ExportTarget open(Path file, boolean force) throws Exception {
        return ExportTarget.open(file.toString(), force, new PrintWriter(said));
    }

    private void write(ExportTarget target) throws Exception {
        RawExport.write(volume, SIZE_BYTES, target.image(), done -> {});
    }

    private void export(Path file, boolean force) throws Exception {
        try (ExportTarget target = open(file, force)) {
            write(target);
            target.finish(SIZE_BYTES);
        }
    }

    private List<String> names() throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.map(file -> String.valueOf(file.getFileName())).sorted().toList();
        }
    }

    private interface Action {
        void run() throws Exception;
    }

    private static void assertRefused(ErrorCode code, Action action) {
        assertThatThrownBy(action::run)
                .isInstanceOfSatisfying(
                        MirachException.class, e -> assertThat(e.code()).isEqualTo(code));
    }

    @Test
    void aFileHasItsNameOnlyWhenItIsWhole() throws Exception {
        Path file = folder.resolve("disk.raw");
        // What a user may have.
        Files.writeString(folder.resolve("disk.raw.part"), "mine");
        try (ExportTarget target = open(file, false)) {
            write(target);
            assertThat(file).doesNotExist();
            target.finish(SIZE_BYTES);
        }
        assertThat(file).hasBinaryContent(content);
        assertThat(folder.resolve("disk.raw.part")).hasContent("mine");
        assertThat(names()).containsExactly("disk.raw", "disk.raw.part");
    }

    @Test
    void anExportThatFailsLeavesNothing() throws Exception {
        try (ExportTarget target = open(folder.resolve("disk.raw"), false)) {
            write(target);
        }
        assertThat(names()).isEmpty();
    }

    @Test
    void aFileThatAppearsMeanwhileStays() throws Exception {
        Path file = folder.resolve("disk.raw");
        try (ExportTarget target = open(file, false)) {
            write(target);
            Files.writeString(file, "of somebody else");
            assertRefused(ErrorCode.CONFLICT, () -> target.finish(SIZE_BYTES));
        }
        assertThat(file).hasContent("of somebody else");
        assertRefused(ErrorCode.CONFLICT, () -> open(file, false).close());
        assertThat(names()).containsExactly("disk.raw");
    }

    @Test
    void aFileThatIsWrittenMeanwhileIsNotReplaced() throws Exception {
        Path file = Files.writeString(folder.resolve("disk.raw"), "old");
        try (ExportTarget target = open(file, true)) {
            write(target);
            Files.writeString(file, "newer");
            assertRefused(ErrorCode.CONFLICT, () -> target.finish(SIZE_BYTES));
        }
        assertThat(file).hasContent("newer");
        assertThat(names()).containsExactly("disk.raw");
    }

    @Test
    void twoExportsToOneFileDoNotMeet() throws Exception {
        Path file = folder.resolve("disk.raw");
        try (ExportTarget first = open(file, true)) {
            assertRefused(ErrorCode.CONFLICT, () -> open(file, true).close());
            export(folder.resolve("other.raw"), false);
            write(first);
            first.finish(SIZE_BYTES);
        }
        assertThat(file).hasBinaryContent(content);
        assertThat(names()).containsExactly("disk.raw", "other.raw");
    }

    @Test
    void whatAKilledExportLeftIsRemovedByTheNext() throws Exception {
        Path left = Files.createDirectory(folder.resolve("mirach-export-123"));
        Files.write(left.resolve("old.raw"), new byte[5000]);
        Files.createDirectory(folder.resolve("mirach-export-notes"));
        export(folder.resolve("disk.raw"), false);
        assertThat(names()).containsExactly("disk.raw", "mirach-export-notes");
        assertThat(said.toString()).startsWith("removed what an export to old.raw had left");
    }

    @Test
    void aReplacedFileKeepsItsPermissions() throws Exception {
        Path file = Files.writeString(folder.resolve("disk.raw"), "old");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r-----"));
        assertRefused(ErrorCode.CONFLICT, () -> export(file, false));
        assertThat(file).hasContent("old");
        export(file, true);
        assertThat(file).hasBinaryContent(content);
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                .isEqualTo("rw-r-----");
    }

    @Test
    void otherNamesOfAReplacedFileKeepItsContent() throws Exception {
        Path file = Files.writeString(folder.resolve("disk.raw"), "old");
        Path other = Files.createLink(folder.resolve("yesterday.raw"), file);
        export(file, true);
        assertThat(file).hasBinaryContent(content);
        assertThat(other).hasContent("old");
    }

    @Test
    void symbolicLinksAreFollowedAndKept() throws Exception {
        Path deep = Files.createDirectory(folder.resolve("deep"));
        Path link = Files.createSymbolicLink(folder.resolve("link"), Path.of("second"));
        Files.createSymbolicLink(folder.resolve("second"), Path.of("deep/disk.raw"));
        export(link, false);
        assertThat(deep.resolve("disk.raw")).hasBinaryContent(content);
        Files.writeString(deep.resolve("disk.raw"), "old");
        export(link, true);
        assertThat(deep.resolve("disk.raw")).hasBinaryContent(content);
        assertThat(link).isSymbolicLink();
        assertThat(names()).containsExactly("deep", "link", "second");

        Path circle = Files.createSymbolicLink(folder.resolve("circle"), Path.of("circle"));
        assertRefused(ErrorCode.INVALID_ARGUMENT, () -> export(circle, true));
    }

    @Test
    void aNameMayBeAsLongAsTheFileSystemAllows() throws Exception {
        Path file = folder.resolve("x".repeat(255));
        export(file, false);
        assertThat(file).hasBinaryContent(content);
    }

    @Test
    void aFolderIsNoTarget() {
        assertRefused(ErrorCode.INVALID_ARGUMENT, () -> export(folder, true));
        assertRefused(
                ErrorCode.INVALID_ARGUMENT,
                () -> ExportTarget.open(folder + "/new/", false, new PrintWriter(said)).close());
    }

    @Test
    void aFileThatAnotherProgramUsesIsNotReplaced() throws Exception {
        ClientTool.require("qemu-io");
        Path file = Files.write(folder.resolve("running.raw"), new byte[SIZE_BYTES]);
        Process user =
                new ProcessBuilder("qemu-io", "-f", "raw", file.toString())
                        .redirectErrorStream(true)
                        .start();
        try {
            // Its answer says that it has opened the image.
            user.outputWriter().append("length\n").flush();
            assertThat(user.inputReader().readLine()).isNotNull();
            assertRefused(ErrorCode.CONFLICT, () -> export(file, true));
        } finally {
            user.destroyForcibly().waitFor();
        }
        export(file, true);
        assertThat(file).hasBinaryContent(content);
    }

    @Test
    void aNamedPipeIsWrittenTo() throws Exception {
        Path pipe = folder.resolve("pipe");
        ClientTool.run("mkfifo", pipe.toString()).succeeded();
        CompletableFuture<byte[]> read =
                CompletableFuture.supplyAsync(
                        () -> {
                            try {
                                return Files.readAllBytes(pipe);
                            } catch (IOException e) {
                                throw new IllegalStateException(e);
                            }
                        });
        export(pipe, true);
        assertThat(read.get(30, TimeUnit.SECONDS)).isEqualTo(content);
        assertThat(names()).containsExactly("pipe");
        assertThat(Files.isRegularFile(pipe)).isFalse();
    }

    @Test
    void aFullDeviceIsAnError() {
        assertThatThrownBy(() -> export(Path.of("/dev/full"), false))
                .isInstanceOf(IOException.class);
    }
}
