package org.apache.ratis.util;

import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * Stands before Ratis's class of this name, which forgets a signal if nobody waits yet. The thread
 * that applies entries looks for a commit and then waits here, so one in between would lie for 100
 * ms. This one keeps a signal for the next wait. Any thread may signal; only one may wait.
 */
public final class AwaitForSignal {
    private static final ThreadLocal<Boolean> MUTED = ThreadLocal.withInitial(() -> false);

    private final String name;
    private final BlockingQueue<Boolean> pending = new ArrayBlockingQueue<>(1);

    public AwaitForSignal(Object name) {
        this.name = String.valueOf(name);
    }

    public void await() throws InterruptedException {
        pending.take();
    }

    /** Returns false if the time passed without a signal. */
    public boolean await(long time, TimeUnit unit) throws InterruptedException {
        return pending.poll(time, unit) != null;
    }

    public void signal() {
        if (!MUTED.get()) {
            pending.offer(true);
        }
    }

    /** While it is muted, the current thread's signals are dropped. */
    public static void mute(boolean isMuted) {
        MUTED.set(isMuted);
    }

    @Override
    public String toString() {
        return name;
    }
}
