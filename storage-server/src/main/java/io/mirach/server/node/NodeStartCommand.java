package io.mirach.server.node;

import io.mirach.client.transport.NodeAddress;
import io.mirach.client.transport.OwnAddresses;
import io.mirach.command.ExitCode;
import io.mirach.model.ClusterLevel;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.raft.NewerFormatException;
import io.mirach.server.node.config.NodeConfig;
import io.mirach.server.node.config.NodeConfigFile;
import io.mirach.server.node.dir.DiskFault;
import io.mirach.server.store.failure.StoreException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code mirach node start}: runs a storage node until it is told to stop. */
@Command(
        name = "start",
        description = {
            "Run a storage node in the foreground.",
            "The node exits with 8 when its last data directory fails.",
            "A new node serves only HTTP until it joins a cluster; see 'mirach"
                    + " cluster init'. SIGTERM and Ctrl-C stop it cleanly."
        },
        footer = {"", "Example:", "  mirach node start --config /etc/mirach/node.yaml"})
final class NodeStartCommand implements Callable<Integer> {
    // As the operating system says it; Java and RocksDB pass it on.
    private static final String NO_SPACE = "No space left on device";

    private static final Logger LOG = LoggerFactory.getLogger(NodeStartCommand.class);
    private static final long DISK_LOOK_SECONDS = 2;

    @Spec CommandSpec spec;

    @Option(
            names = {"-c", "--config"},
            paramLabel = "FILE",
            required = true,
            description = "The YAML configuration file; see docs/configuration.md.")
    Path config;

    @Override
    public Integer call() throws InterruptedException {
        NodeConfig read = NodeConfigFile.read(config);
        OwnAddresses.await(
                Stream.of(read.nativeAddress(), read.httpAddress(), read.raftAddress())
                        .map(NodeAddress::host)
                        .distinct()
                        .toList(),
                OwnAddresses.LIMIT);
        CompletableFuture<MirachException> failure = new CompletableFuture<>();
        NodeProcess node = start(read, failure);
        Thread stop = stopAtSignal(node);
        while (!failed(failure)) {
            node.showByJmx(); // Not before it serves: that takes the first look's time.
            boolean outvoted = node.hasOutvotedMap();
            if (outvoted || node.hasNewDisks()) {
                LOG.info(
                        "{}: node {} starts again with it",
                        outvoted ? "the cluster has another map" : "a disk was mounted",
                        read.name());
                if (!unlessStopping(stop)) {
                    return ExitCode.FAILED.number();
                }
                node.close();
                node = start(read, failure);
                stop = stopAtSignal(node);
            }
        }
        MirachException why = failure.join();
        if (!unlessStopping(stop)) {
            return ExitCode.FAILED.number();
        }
        PrintWriter err = spec.commandLine().getErr();
        err.println(
                "error: " + why.code() + ": node '" + read.name() + "' ends: " + why.getMessage());
        err.println("remedy: " + why.remedy());
        err.flush();
        // Not closed: after a failed fsync nothing that this process writes is to be trusted, and
        // the disk may hang. To the others, and at the next start, it is as kill -9.
        Runtime.getRuntime().halt(ExitCode.NODE_FAILED.number());
        return ExitCode.NODE_FAILED.number();
    }

    private NodeProcess start(NodeConfig read, CompletableFuture<MirachException> failure) {
        try {
            return NodeProcess.start(read, (what, cause) -> failure.complete(ending(what, cause)));
        } catch (IOException | StoreException e) {
            Optional<MirachException> newer =
                    ofNewerRelease("node '" + read.name() + "' cannot start", e);
            if (newer.isPresent()) {
                throw newer.get();
            }
            throw new MirachException(
                            ErrorCode.INVALID_CONFIG,
                            "node '" + read.name() + "' cannot start: " + e.getMessage(),
                            e)
                    .withRemedy(remedyAtStart(e, read.httpAddress(), config));
        }
    }

    static MirachException ending(String what, Throwable cause) {
        String why = new DiskFault(what, cause).reason();
        return ofNewerRelease(what, cause)
                .orElseGet(
                        () -> new MirachException(ErrorCode.INTERNAL, why).withRemedy(remedy(why)));
    }

    private static Optional<MirachException> ofNewerRelease(String what, Throwable failure) {
        return NewerFormatException.in(failure)
                .map(
                        newer ->
                                new MirachException(
                                                ErrorCode.UNSUPPORTED_VERSION,
                                                what + ": " + newer.getMessage(),
                                                failure)
                                        .withRemedy(
                                                "start a release that works above level "
                                                        + ClusterLevel.NEWEST
                                                        + ", as the other nodes run; nothing is damaged"));
    }

    private static Thread stopAtSignal(NodeProcess node) {
        Thread stop =
                new Thread(
                        () -> {
                            node.close();
                            // Told to stop, and it has: the signal is no failure.
                            Runtime.getRuntime().halt(ExitCode.OK.number());
                        },
                        "mirach-stop");
        Runtime.getRuntime().addShutdownHook(stop);
        return stop;
    }

    /** False if it was told to stop at this moment: that goes on, and ends the process. */
    private static boolean unlessStopping(Thread stop) {
        try {
            return Runtime.getRuntime().removeShutdownHook(stop);
        } catch (IllegalStateException stoppingAlready) {
            return false;
        }
    }

    /** Waits for a moment. */
    private static boolean failed(CompletableFuture<MirachException> failure)
            throws InterruptedException {
        try {
            failure.get(DISK_LOOK_SECONDS, TimeUnit.SECONDS);
            return true;
        } catch (TimeoutException sound) {
            return false;
        } catch (ExecutionException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    static String remedyAtStart(Exception failure, NodeAddress httpAddress, Path config) {
        if (isForRoom(failure.getMessage())) {
            return remedy(failure.getMessage());
        }
        if (isForDamage(failure)) {
            return "other nodes have copies of what was here: move all that is in this data dir"
                    + " away, to another disk if this one is failing; start the node again; then:"
                    + " mirach node add "
                    + httpAddress
                    + " --replace. Delete what you moved once `mirach pg ls` shows every group"
                    + " HEALTHY";
        }
        return "free the address or the disk, or change " + config;
    }

    /** Damage that is met only when Raft starts a replica comes wrapped. */
    private static boolean isForDamage(Exception failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof StoreException store && store.isCorruption()) {
                return true;
            }
        }
        return false;
    }

    private static boolean isForRoom(String why) {
        return why.contains(NO_SPACE);
    }

    static String remedy(String why) {
        return isForRoom(why)
                ? "free space on that disk, of files that are not Mirach's; then start the node"
                        + " again"
                : "look for the disk's errors in the system's log (dmesg); once the disk is sound,"
                        + " start the node again";
    }
}
