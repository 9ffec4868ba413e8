package io.mirach.cli.cluster;

import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * What {@code disk add} and {@code remove} do on the node. Found by {@link
 * java.util.ServiceLoader}.
 */
public interface LocalDisks {
    /** A disk that has passed its checks. */
    interface Plan {
        /** The directory that the node will get. */
        Path dataDir();

        /** Completes a sentence that begins with "It would". */
        String described();

        /** What the user must type, also with {@code --yes}, if a node's data is erased. */
        Optional<String> erasedClusters();

        /**
         * @param confirmation gets a warning before a device is formatted, and throws to refuse
         */
        void prepare(Consumer<String> confirmation, PrintWriter progress)
                throws InterruptedException;

        /** Called once the node has taken the disk. */
        void added(PrintWriter progress);
    }

    /**
     * Changes nothing, and fails if the disk cannot be used.
     *
     * @param socket the admin socket of the node
     * @param wipe whether a device may be formatted although it is not blank
     * @param skipOverwrite whether it is then encrypted without being filled with zeroes
     * @return empty if the node should get the path as it is
     */
    Optional<Plan> check(Path socket, Path disk, boolean wipe, boolean skipOverwrite)
            throws InterruptedException;

    /** Called once the cluster has removed a data dir from the node with that admin socket. */
    void removed(Path socket, Path dataDir, PrintWriter progress) throws InterruptedException;
}
