package io.mirach.ops.chaos.workload.nvme;

import static io.mirach.ops.chaos.workload.nvme.HostDisk.demand;

import java.time.Duration;
import java.util.List;

/**
 * fio in the guest writes the first MiBs of its disk in passes, in bursts of 512 bytes to 128 KiB,
 * and reads each pass back. One process does many passes, so that no fault finds it starting. For
 * one thread.
 */
public final class GuestLoad {
    static final int PASS_MIB = 2;

    // Four minutes or more: longer than a fault.
    private static final int PASSES = 200;
    private static final String OPTIONS =
            String.join(
                    " ",
                    "--thread --direct=1 --ioengine=libaio --iodepth=16 --rw=write",
                    "--filename=" + HostDisk.DEVICE + " --size=" + PASS_MIB + "m",
                    "--bssplit=512/15:4k/50:16k/15:17k/10:128k/10",
                    "--thinktime=100ms --thinktime_blocks=16 --randrepeat=0",
                    // A checksum alone would pass a block of an earlier pass.
                    "--verify=pattern --verify_fatal=1 --verify_state_save=0 --exitall_on_error",
                    "--exec_postrun='sh /tmp/passed' --minimal");

    /** Of fio's terse output: the error, and the longest read and write in microseconds. */
    private static final String FIELDS = "5,39,80";

    private final HostDisk disk;
    private int begunPasses;
    private long passes;
    private boolean runs;
    private Duration longest = Duration.ZERO;

    public GuestLoad(HostDisk disk) {
        this.disk = disk;
    }

    /** Returns when requests flow. */
    public void start() throws InterruptedException {
        String jobs =
                "$(for n in $(seq %d %d); do printf ' --name=pass --stonewall --randseed=%%d"
                        + " --verify_pattern=0x%%08x%%%%o' $n $n; done)";
        disk.guest.run(
                "cd /tmp; rm -f stop ended writes; : >passes;"
                        + " echo 'echo >>passes; [ ! -e stop ] || kill $(cat pid)' >passed;"
                        + " (fio %s --exec_prerun='touch writes' %s & echo $! >pid; wait; : >ended)"
                                .formatted(
                                        OPTIONS,
                                        jobs.formatted(begunPasses + 1, begunPasses + PASSES))
                        + " >fio.out 2>fio.err &"
                        + " until [ -e writes ] || [ -e ended ]; do usleep 100000; done");
        begunPasses += PASSES;
        runs = true;
    }

    /** Has the present pass written and read back, and judges all since the start. */
    public void finish() throws InterruptedException {
        if (!runs) {
            return;
        }
        runs = false;
        String errors =
                disk.guest.run(
                        "cd /tmp; : >stop; until [ -e ended ]; do usleep 200000; done;"
                                // The signal that ends it may hit its timer.
                                + " grep -v 'helper thread failed: Interr' fio.err | head -n 8");
        demand(errors.isEmpty(), "fio in the guest: " + errors);
        int done = Integer.parseInt(disk.guest.run("wc -l </tmp/passes"));
        List<String> jobs =
                disk.guest
                        .run("grep '^3;' /tmp/fio.out | cut -d';' -f" + FIELDS + " | sort -u")
                        .lines()
                        .toList();
        demand(done > 0 && !jobs.isEmpty(), "fio in the guest ended no pass");
        for (String job : jobs) {
            String[] fields = job.split(";", -1);
            demand(fields[0].equals("0"), "fio in the guest met the error " + fields[0]);
            long micros = Math.max(Long.parseLong(fields[1]), Long.parseLong(fields[2]));
            longest = Duration.ofNanos(Math.max(longest.toNanos(), 1000 * micros));
        }
        passes += done;
        List<String> bad =
                disk.takeWarnings().stream()
                        .filter(line -> line.matches(".*(I/O error, dev|WARNING:|BUG:).*"))
                        .toList();
        demand(bad.isEmpty(), "the guest's kernel says " + bad);
    }

    /** The longest request of what was finished since this was last asked. */
    public Duration takeLongest() {
        Duration taken = longest;
        longest = Duration.ZERO;
        return taken;
    }

    long passes() {
        return passes;
    }
}
