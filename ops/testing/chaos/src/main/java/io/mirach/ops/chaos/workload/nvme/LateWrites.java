package io.mirach.ops.chaos.workload.nvme;

import static io.mirach.ops.chaos.workload.nvme.HostDisk.demand;

import io.mirach.model.Attachment;
import io.mirach.model.Block;
import java.time.Duration;
import java.util.List;

/**
 * Trials in which a write waits in a stopped gateway until it must not land any more. They need an
 * idle disk, and write one block of it. For one thread.
 */
public final class LateWrites {
    private static final String BLOCK = "bs=4096 count=1 status=none ";
    private static final int PLACE = 2048;
    // For what must not happen. The guest connects every second.
    private static final Duration CHANCE = Duration.ofSeconds(3);

    private final HostDisk disk;
    private int lastValue;

    public LateWrites(HostDisk disk) {
        this.disk = disk;
    }

    /**
     * The guest repeats the write on its other path, and then writes newer data. The gateway goes
     * on, and has not learnt that the guest has left.
     *
     * @return what happened, for people
     */
    public String afterNewerData() throws InterruptedException {
        HostPath first = disk.holder();
        HostPath second = disk.otherThan(first);
        // Linux must give it up soon: a gateway that was stopped for 15 s starts no takeover.
        disk.disconnect(List.of(second));
        disk.connect(List.of(second), ",keep_alive_tmo=2");
        disk.disconnect(List.of(first));
        second.gateway().pause();
        String old = beginWrite();
        awaitUnread(second);
        disk.guest.run(second.block());
        disk.connect(List.of(first));
        demand(awaitWrite(), "the write was not repeated on the other path");
        String newer = write();
        second.gateway().resume();
        disk.cluster.clock().pause(CHANCE);
        boolean tookOver = disk.holds(second);
        disk.guest.run(second.open());
        disk.disconnect(List.of(second));
        disk.connect(List.of(second));
        demandValue(newer, "a write that hung in a stopped gateway (" + old + ") landed late");
        return "a write hung in %s, which then %s"
                .formatted(second, tookOver ? "took the volume over for it" : "dropped it");
    }

    /**
     * The order is withdrawn and given anew while both gateways are stopped, so they go on with an
     * old map. The guest keeps its old controllers for a while, and tries again.
     *
     * @return what happened, for people
     */
    public String afterWithdrawal() throws InterruptedException {
        String kept = write();
        HostPath holder = disk.holder();
        String subsystem = disk.order().subsystem();
        disk.paths().forEach(path -> path.gateway().pause());
        beginWrite();
        awaitUnread(holder);
        disk.withdraw();
        disk.order(disk.paths(), Attachment.Mode.READ_WRITE);
        demand(!disk.order().subsystem().equals(subsystem), "the new order has the old name");
        disk.paths().forEach(path -> path.gateway().resume());
        disk.holder();
        disk.cluster.clock().pause(CHANCE);
        boolean keptDisk = disk.controller(holder).isPresent();
        disk.disconnect(disk.paths());
        demand(!awaitWrite(), "a write was acknowledged after its order was withdrawn");
        disk.await("the old disk to go", () -> disk.guest.run("ls /sys/block").isEmpty());
        disk.connect(disk.paths());
        demandValue(kept, "a write landed after its order was withdrawn");
        // Those of the write that had to fail.
        disk.takeWarnings();
        return "withdrew the order and gave it anew; Linux "
                + (keptDisk ? "went on connecting" : "removed the old disk");
    }

    private void awaitUnread(HostPath path) throws InterruptedException {
        disk.cluster.await(
                "the write to wait in " + path,
                () -> path.gateway().unreadBytes(path.uri().getPort()) >= Block.BYTES);
    }

    private String write() throws InterruptedException {
        String value = beginWrite();
        demand(awaitWrite(), "a write failed in the guest");
        return value;
    }

    /** Returns its value, which no other has. */
    private String beginWrite() throws InterruptedException {
        String value = "%07d".formatted(++lastValue);
        String line =
                "cd /tmp; rm -f wrote; yes %s | head -c 4096 >block; (dd if=block of=%s seek=%d %s"
                        + "oflag=direct conv=notrunc && r=yes || r=no; echo $r >wrote) >dd.out 2>&1 &";
        disk.guest.run(line.formatted(value, HostDisk.DEVICE, PLACE, BLOCK));
        return value;
    }

    /** Whether it succeeded. */
    private boolean awaitWrite() throws InterruptedException {
        return disk.guest
                .run("until [ -s /tmp/wrote ]; do usleep 100000; done; cat /tmp/wrote")
                .equals("yes");
    }

    private void demandValue(String expected, String otherwise) throws InterruptedException {
        String found =
                disk.guest.run(
                        "dd if=%s of=/tmp/block skip=%d %siflag=direct; uniq /tmp/block"
                                .formatted(HostDisk.DEVICE, PLACE, BLOCK));
        demand(
                found.equals(expected),
                "%s: the block holds %s, not %s".formatted(otherwise, found, expected));
    }
}
