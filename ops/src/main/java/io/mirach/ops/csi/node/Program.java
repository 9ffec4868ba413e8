package io.mirach.ops.csi.node;

import io.grpc.Status;
import io.mirach.ops.csi.rpc.Rpc;
import io.mirach.os.Subprocess;
import java.io.IOException;
import java.util.List;

/** What a program from PATH has said at its end. No shell reads its words. */
record Program(String name, int exitCode, String output) {
    /** Waits as long as it takes: the volume's turn must not end before the program does. */
    static Program attempt(String... words) throws IOException, InterruptedException {
        Subprocess.Outcome outcome = Subprocess.runToEnd(List.of(words));
        return new Program(words[0], outcome.exitCode(), outcome.output());
    }

    /** Returns what it printed; fails with INTERNAL unless it succeeds. */
    static String run(String... words) throws IOException, InterruptedException {
        return attempt(words).succeeded();
    }

    String succeeded() {
        if (exitCode != 0) {
            // Without its words: mount flags may hold secrets.
            throw Rpc.failure(Status.INTERNAL, name + " ended with " + exitCode + ": " + output);
        }
        return output;
    }
}
