package io.mirach.ops.csi.node;

import io.grpc.Status;
import io.mirach.ops.csi.rpc.Rpc;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/** What a program from PATH has said at its end. No shell reads its words. */
record Program(String name, int exitCode, String output) {
    /** Waits as long as it takes: the volume's turn must not end before the program does. */
    static Program attempt(String... words) throws IOException, InterruptedException {
        ProcessBuilder builder =
                new ProcessBuilder(words)
                        .redirectErrorStream(true)
                        .redirectInput(new File("/dev/null"));
        builder.environment().put("LC_ALL", "C");
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new Program(words[0], process.waitFor(), output.strip());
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
