package io.mirach.ops.chaos.workload;

import io.mirach.model.Volume;
import io.mirach.ops.chaos.cluster.ChaosException;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.cluster.Footprint;
import io.mirach.ops.chaos.cluster.Gateway;
import io.mirach.ops.chaos.cluster.Shell;
import io.mirach.ops.chaos.cluster.ShellException;
import io.mirach.ops.chaos.history.PromiseBrokenException;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * fio writes a volume through a gateway, over NBD, while faults strike, and reads it back
 * afterwards: each block has fio's own checksum, place, round and pass. What it writes is not in
 * the history.
 */
public final class FioVerifyWorkload implements Workload {
    private static final String VOLUME = "fio";
    private static final long VOLUME_BYTES = 16L << 20;
    private static final int EXTENT_BYTES = Volume.MIN_EXTENT_BYTES;
    // So that a round takes some seconds, and most faults strike in the middle of one. Large blocks
    // lie in files that are used again once nothing in them counts any more.
    private static final List<String> SMALL = List.of("--bs=4k", "--size=4m", "--rate=,768k");
    private static final List<String> LARGE =
            List.of("--bs=64k", "--size=" + VOLUME_BYTES, "--rate=,24m");
    private static final int LARGE_PASSES = 8;
    private static final int LIMIT_SECONDS = 180;
    private static final int SHOWN_LINES = 5;

    private final Cluster cluster;
    private final Gateway gateway;
    private final Path folder;
    private final Path output;
    private int round;
    private volatile Optional<Process> writing = Optional.empty();

    public FioVerifyWorkload(Cluster cluster) {
        this.cluster = cluster;
        this.gateway = cluster.newGateway();
        this.folder = cluster.equipment().folder();
        this.output = folder.resolve("fio.log");
    }

    /** Why it cannot be done here; empty if it can. */
    public static Optional<String> unavailable() {
        try {
            Shell.run("fio", "--enghelp=nbd");
            return Optional.empty();
        } catch (ShellException e) {
            return Optional.of("fio with its NBD engine is missing: " + e.getMessage());
        }
    }

    @Override
    public void start() throws InterruptedException {
        cluster.createVolume(VOLUME, VOLUME_BYTES, EXTENT_BYTES, 1);
        gateway.start();
        cluster.await("the gateway to answer", gateway::isListening);
        beginRound();
    }

    private void beginRound() {
        round++;
        List<String> jobs = new ArrayList<>();
        for (int pass = 1; pass < passes(); pass++) {
            // Read back at once: the next pass would hide a write that was lost.
            jobs.addAll(job(pass, "--do_verify=1"));
        }
        jobs.addAll(job(passes(), "--do_verify=0"));
        writing = Optional.of(fio(jobs));
    }

    private int passes() {
        return isLarge() ? LARGE_PASSES : 1;
    }

    /** One pass, with bytes and an order of its own. */
    private List<String> job(int pass, String mode) {
        int number = round * LARGE_PASSES + pass;
        return List.of(
                "--name=pass-" + pass,
                "--stonewall",
                "--ioengine=nbd",
                "--uri=" + gateway.uriText(VOLUME),
                "--verify_pattern=0x%08x%%o".formatted(number),
                "--randseed=" + number,
                mode);
    }

    /** Has the round written to its end, reads it back, and begins the next. */
    @Override
    public void confirmAll() throws InterruptedException {
        gateway.requireAlive();
        awaitEnd(writing.orElseThrow(), "write");
        writing = Optional.of(fio(job(passes(), "--verify_only=1")));
        awaitEnd(writing.orElseThrow(), "read back");
        beginRound();
    }

    private void awaitEnd(Process fio, String what) throws InterruptedException {
        if (!fio.waitFor(LIMIT_SECONDS, TimeUnit.SECONDS)) {
            throw new ChaosException(
                    "fio did not %s round %d in %d s; see %s"
                            .formatted(what, round, LIMIT_SECONDS, output));
        }
        String said = read(output);
        List<String> wrong =
                said.lines()
                        .filter(line -> line.contains("got pattern") || line.contains("verify"))
                        .limit(SHOWN_LINES)
                        .toList();
        if (!wrong.isEmpty()) {
            throw new PromiseBrokenException("fio read something else than it wrote: " + wrong);
        }
        if (fio.exitValue() != 0) {
            throw new ChaosException(
                    "fio could not %s round %d: %s".formatted(what, round, said.strip()));
        }
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private boolean isLarge() {
        return round % 2 == 0;
    }

    private Process fio(List<String> jobs) {
        List<String> command =
                new ArrayList<>(
                        List.of(
                                "fio",
                                // Else a process of its own does the work, and outlives this one.
                                "--thread",
                                "--rw=randwrite",
                                "--iodepth=16",
                                // A checksum alone would pass a block of an earlier round.
                                "--verify=pattern",
                                "--verify_fatal=1",
                                "--verify_state_save=0",
                                // Else fio 3.33 writes in the same order whatever the seed.
                                "--randrepeat=0"));
        command.addAll(isLarge() ? LARGE : SMALL);
        command.addAll(jobs);
        try {
            return new ProcessBuilder(command)
                    .directory(folder.toFile())
                    .redirectInput(new File("/dev/null"))
                    .redirectErrorStream(true)
                    .redirectOutput(output.toFile())
                    .start();
        } catch (IOException e) {
            throw new ChaosException("fio cannot be started: " + e.getMessage(), e);
        }
    }

    /** Nobody would read back the round that has just begun. */
    @Override
    public String conclude() {
        close();
        return "";
    }

    @Override
    public long maxDescriptors() {
        return Footprint.MAX_DESCRIPTORS_OF_VOLUMES;
    }

    @Override
    public void close() {
        writing.ifPresent(Process::destroyForcibly);
    }
}
