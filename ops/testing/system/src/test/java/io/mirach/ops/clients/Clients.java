package io.mirach.ops.clients;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Whose QEMU and libnbd a test runs. A test is skipped if the newest cannot be installed. */
enum Clients {
    /** This machine's. In CI that is QEMU 7.2, the only one with NBD's short headers. */
    INSTALLED,
    /** Those of {@code ops/testing/newest}. */
    NEWEST;

    private static final Path SCRIPT = TestCluster.projectDir().resolve("ops/testing/newest");
    private static volatile boolean newestInstalled;

    Command command(String... words) {
        return command(List.of(words));
    }

    Command command(List<String> words) {
        return Command.of(words(words));
    }

    /** What runs a client, which is the first of the words. */
    List<String> words(List<String> words) {
        List<String> all = new ArrayList<>(List.of("env", "PATH=" + path()));
        all.addAll(words);
        return all;
    }

    /** A value for PATH that leads to these clients. */
    String path() {
        if (this == INSTALLED) {
            return System.getenv("PATH");
        }
        if (!newestInstalled) {
            RealClient.requireRoot();
            RealClient.require("mmdebstrap");
            Command.of(SCRIPT.toString(), "--tree").run(Duration.ofMinutes(12));
            newestInstalled = true;
        }
        return SCRIPT + ".d:" + System.getenv("PATH");
    }

    /** A name of their own, for a volume or file. */
    String own(String name) {
        return (this == NEWEST ? "new-" : "old-") + name;
    }
}
