package io.mirach.cli.backup;

import io.mirach.backup.chain.Download;
import io.mirach.backup.chain.Pace;
import io.mirach.backup.chain.StoredChain;
import io.mirach.cli.CliClock;
import io.mirach.cli.MirachCommand;
import io.mirach.cli.OrderlyEnd;
import io.mirach.cli.TransferProgress;
import io.mirach.cli.WriteFailure;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.Manifest;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.transfer.DraftFile;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;

/** Writes a backup as a raw image, which gets its name only when it is whole and checked. */
final class FileRestore {
    private final PrintWriter err;
    private final CliClock clock;
    private final Path file;
    private final boolean replace;
    // Guarded by this.
    private Optional<TransferProgress> progress = Optional.empty();

    FileRestore(CommandSpec spec, Path file, boolean replace) {
        Arguments.require(
                !file.toString().equals("-")
                        && (Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)
                                || !Files.exists(file, LinkOption.NOFOLLOW_LINKS)),
                "'" + file + "' is no regular file",
                "name a file, not a folder, link, device or pipe");
        this.err = spec.commandLine().getErr();
        this.clock = MirachCommand.contextOf(spec).clock();
        this.file = file.toAbsolutePath();
        this.replace = replace;
    }

    /** Returns what the user should know besides; mostly empty. */
    String write(DirectStore store, Backup backup) throws InterruptedException {
        StoredChain chain = StoredChain.open(store.objects(), backup.id().chain(), store.keys());
        Manifest manifest = chain.manifest(backup.id().number());
        OrderlyEnd end = OrderlyEnd.cleaningUp(err);
        return end.during(
                () -> {
                    try (DraftFile draft = DraftFile.create(file, replace, err);
                            Pace pace = new Pace(0, 0)) {
                        end.leaves(draft.leftBehind());
                        new Download(chain, pace, this::at, DirectStore.warnings(err))
                                .write(manifest, draft.channel());
                        return draft.finish(backup.volume().sizeBytes());
                    } catch (IOException e) {
                        throw WriteFailure.of(file, e);
                    } catch (MirachException e) {
                        throw e.code() == ErrorCode.INVALID_ARGUMENT
                                        && e.getCause() instanceof IOException cause
                                ? WriteFailure.of(file, cause)
                                : e;
                    }
                });
    }

    private synchronized void at(long doneBytes, long totalBytes) {
        if (progress.isEmpty() && totalBytes > 0) {
            progress = Optional.of(new TransferProgress(err, clock, "restoring", totalBytes));
        }
        progress.ifPresent(shown -> shown.at(doneBytes));
    }
}
