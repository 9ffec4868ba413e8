package io.mirach.ops.chaos.workload;

import io.mirach.ops.chaos.cluster.ChaosException;
import io.mirach.ops.chaos.cluster.Footprint;
import io.mirach.ops.chaos.history.PromiseBrokenException;

/**
 * Clients at work on a cluster, recording what they see. Its methods are called by one thread and
 * block; the work itself goes on meanwhile.
 */
public interface Workload extends AutoCloseable {
    /** Prepares what it needs in a cluster that serves, and starts. */
    void start() throws InterruptedException;

    /**
     * In a cluster that serves again, has all that it works on written and read once more. Fails
     * with {@link ChaosException} if that cannot be done, with {@link PromiseBrokenException} if
     * what is read is wrong.
     */
    void confirmAll() throws InterruptedException;

    /**
     * While nothing strikes it may work less, so that starts, rebuilds and comparisons get the CPU.
     * A fault may ask for calm too; that ends when its strike returns.
     */
    default void setCalm(boolean calm) {}

    /**
     * After the last fault: has done what can only be judged then.
     *
     * @return what it did in the run, besides the calls in the history, for people; may be empty
     */
    default String conclude() throws InterruptedException {
        return "";
    }

    /** What a node may have open at the end. */
    default long maxDescriptors() {
        return Footprint.MAX_DESCRIPTORS;
    }

    /** Ends the clients. */
    @Override
    void close();
}
