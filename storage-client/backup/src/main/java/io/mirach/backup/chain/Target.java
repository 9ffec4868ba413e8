package io.mirach.backup.chain;

import io.mirach.transfer.ContentDigest;
import io.mirach.transfer.Difference;
import io.mirach.transfer.Runs;
import java.io.IOException;

/** Where a backup is restored to. Several threads work on it, each on blocks of its own. */
interface Target {
    /** Confined to one thread. */
    interface Writer extends Difference.Sink {
        /** Waits until all that it was given can be read. */
        void finish() throws InterruptedException;
    }

    Writer writer();

    /** Of what these blocks hold now. */
    ContentDigest digest(Runs runs) throws IOException, InterruptedException;
}
