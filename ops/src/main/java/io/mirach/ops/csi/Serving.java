package io.mirach.ops.csi;

import io.mirach.command.ExitCode;
import io.mirach.ops.csi.rpc.Rpc;
import io.mirach.ops.csi.rpc.SocketServer;
import io.mirach.protocol.MirachException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;

/** The life of a plug-in's process. */
final class Serving {
    private Serving() {}

    /**
     * Runs a chore again and again, until SIGTERM or a failure; then closes the servers in turn.
     *
     * @param failure completed with what ends the process
     */
    static int run(
            CommandSpec spec,
            Runnable chore,
            Duration interval,
            CompletableFuture<MirachException> failure,
            SocketServer... servers)
            throws InterruptedException {
        Thread end =
                new Thread(
                        () -> {
                            Stream.of(servers).forEach(SocketServer::close);
                            // A JVM that a signal ends would exit with the signal's number.
                            Runtime.getRuntime().halt(ExitCode.OK.number());
                        },
                        "shutdown");
        Runtime.getRuntime().addShutdownHook(end);
        spec.commandLine().getOut().println("serving " + Rpc.DRIVER);
        spec.commandLine().getOut().flush();
        try {
            while (true) {
                chore.run();
                try {
                    throw failure.get(interval.toMillis(), TimeUnit.MILLISECONDS);
                } catch (TimeoutException | ExecutionException none) {
                    // Time for the chore.
                }
            }
        } finally {
            Runtime.getRuntime().removeShutdownHook(end);
            Stream.of(servers).forEach(SocketServer::close);
        }
    }
}
