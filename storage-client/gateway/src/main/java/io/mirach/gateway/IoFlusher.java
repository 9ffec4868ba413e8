package io.mirach.gateway;

import io.mirach.model.NvmeAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Whether the launcher has marked this process, by {@code ops/packaging/native/io-flusher.c}. */
final class IoFlusher {
    private static final long PF_MEMALLOC_NOIO = 0x8_0000;
    // Counted from the field after the program's name.
    private static final int FLAGS_FIELD = 6;

    private IoFlusher() {}

    /**
     * Empty unless the gateway serves its own host and lacks the mark.
     *
     * @param stat of a thread, in /proc
     */
    static Optional<String> warning(List<NvmeAddress> listen, Path stat) {
        if (listen.stream().noneMatch(address -> address.ip().isLoopbackAddress())
                || isMarked(stat)) {
            return Optional.empty();
        }
        return Optional.of(
                "this gateway is not marked with PR_SET_IO_FLUSHER, so disks that its own host maps"
                        + " may hang when memory is short. It needs CAP_SYS_RESOURCE, which its unit"
                        + " grants, and lib/io-flusher.so; see docs/nvme.md");
    }

    private static boolean isMarked(Path stat) {
        try {
            String line = Files.readString(stat);
            String[] fields = line.substring(line.lastIndexOf(')') + 2).split(" ", -1);
            return (Long.parseLong(fields[FLAGS_FIELD]) & PF_MEMALLOC_NOIO) != 0;
        } catch (IOException notLinux) {
            return false;
        }
    }
}
