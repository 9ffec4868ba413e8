package io.mirach.server.node.dir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DiskTest {
    @TempDir Path folder;

    @Test
    void workThatLastsThirtyTicksIsAHangAndFreesWhoeverWaits() {
        Disk disk = new Disk(folder);
        CompletableFuture<Void> answer = new CompletableFuture<>();
        CompletableFuture<Void> work = disk.run(answer::join);
        CompletableFuture<Void> later = disk.whenResponsive(() -> {});
        for (int i = 1; i < Disk.HUNG_TICKS; i++) {
            disk.tick();
        }
        assertThat(disk.fault()).isEmpty();

        disk.tick();

        assertThat(disk.fault().orElseThrow().reason()).contains("hangs", "30 s");
        assertThat(work).isCompletedExceptionally();
        assertThat(later).isNotDone();
        answer.complete(null);
        later.join();
    }

    @Test
    void anErrorEndsAllUseAndAShortageDoesNot() {
        Disk disk = new Disk(folder);
        disk.open("node-1").join();
        for (String error :
                List.of("No space left on device", "Too many open files", "Input/output error")) {
            assertThat(disk.fault()).isEmpty();
            assertThatThrownBy(
                            disk.use(
                                            "A write",
                                            dir -> {
                                                throw new IOException(error);
                                            })
                                    ::join)
                    .hasRootCauseMessage(error);
        }

        disk.use("Another", dir -> dir.writeDurably("late", new byte[1])).join();

        assertThat(disk.fault().orElseThrow().reason()).isEqualTo("A write: Input/output error");
        assertThat(folder.resolve("late")).doesNotExist();
        disk.release().join();
    }

    @Test
    void nothingIsWrittenWhereADiskWasPulled() throws IOException {
        Path mountPoint = folder.resolve("disk");
        Disk disk = new Disk(mountPoint);
        disk.open("node-1").join();
        disk.use("Its identity", dir -> dir.initialise(NodeDirTest.IDENTITY)).join();
        Files.move(mountPoint, folder.resolve("pulled"));
        Files.createDirectory(mountPoint);

        assertThatThrownBy(disk.use("A write", dir -> dir.writeDurably("late", new byte[1]))::join)
                .hasMessageContaining("mirach-dir.json is gone");

        assertThat(mountPoint).isEmptyDirectory();
        assertThat(disk.fault()).isPresent();
        disk.release().join();
    }

    @Test
    void aLookThatFailsTellsWhatWasLastSeen() {
        BoundedLook<String> look = new BoundedLook<>(Runnable::run, "old");
        assertThat(
                        look.at(
                                () -> {
                                    throw new UncheckedIOException(new IOException("EIO"));
                                }))
                .isCompletedWithValue("old");
    }

    @Test
    void aLookThatHangsIsWaitedForOnce() {
        List<Runnable> begun = new ArrayList<>();
        BoundedLook<String> look = new BoundedLook<>(begun::add, "old");

        assertThat(look.at(() -> "late").join()).isEqualTo("old");
        assertThat(look.at(() -> "never")).isCompletedWithValue("old");
        assertThat(begun).hasSize(1);

        begun.get(0).run();
        look.at(() -> "new");
        assertThat(begun).hasSize(2);
    }
}
