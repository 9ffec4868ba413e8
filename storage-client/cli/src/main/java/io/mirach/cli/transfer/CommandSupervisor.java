package io.mirach.cli.transfer;

import io.mirach.cli.CliClock;
import io.mirach.cli.MirachCommand;
import io.mirach.cli.OrderlyEnd;
import io.mirach.cli.Progress;
import io.mirach.cli.TransferProgress;
import io.mirach.nbd.OneVolume;
import io.mirach.transfer.Supervisor;
import io.mirach.transfer.VolumeConnection;
import java.io.Closeable;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import picocli.CommandLine.Model.CommandSpec;

/** Shows a transfer on standard error, and lets it clean up at Ctrl-C. Confined to one thread. */
final class CommandSupervisor implements Supervisor {
    private final PrintWriter err;
    private final CliClock clock;
    private final Progress progress;
    private final OrderlyEnd end;

    CommandSupervisor(CommandSpec spec) {
        err = spec.commandLine().getErr();
        clock = MirachCommand.contextOf(spec).clock();
        progress = new Progress(err, clock);
        end = OrderlyEnd.cleaningUp(err);
    }

    <T, E extends Exception> T during(OrderlyEnd.Work<T, E> work) throws E, InterruptedException {
        return end.during(work);
    }

    @Override
    public PrintWriter err() {
        return err;
    }

    @Override
    public void tell(String line) {
        progress.tell(line);
    }

    @Override
    public LongConsumer meter(String what, long totalBytes) {
        return new TransferProgress(err, clock, what, totalBytes)::at;
    }

    @Override
    public <T> T watch(
            Supplier<T> look, Predicate<T> done, Function<T, String> wording, Duration limit)
            throws InterruptedException {
        return progress.watch(look, done, wording, limit);
    }

    @Override
    public Closeable serve(VolumeConnection connection, Path socket) {
        return OneVolume.serve(connection.volume(), socket, connection.loops());
    }

    @Override
    public void leaves(String what) {
        end.leaves(what);
    }

    @Override
    public boolean ending() {
        return end.told();
    }
}
