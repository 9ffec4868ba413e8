package io.mirach.ops.disk;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A machine with the real cryptsetup, for kernels without device-mapper: a key that passes opens
 * the payload as a loop device, unencrypted. ops/testing/encrypted-disks has the real dm-crypt.
 */
final class MapperlessHost extends NodeHost {
    final List<String> done = new ArrayList<>();

    /** It fails once before the step that begins like this. */
    String failing = "nothing";

    private final Map<String, String> deviceOfMapping = new HashMap<>();

    MapperlessHost(Path root) throws IOException {
        super(root, "nobody");
        Files.createDirectories(file("/dev/mapper"));
    }

    private void step(String name) throws IOException {
        if (name.startsWith(failing)) {
            failing = "nothing";
            throw new IOException("interrupted before " + name);
        }
        done.add(name);
    }

    @Override
    public String run(String program, String... arguments)
            throws IOException, InterruptedException {
        String call = program + " " + String.join(" ", arguments);
        step(call);
        String last = arguments[arguments.length - 1];
        Path mapping = file("/dev/mapper").resolve(last);
        if (call.startsWith("cryptsetup open") && !call.contains("--test-passphrase")) {
            super.run(program, "open", "--test-passphrase", arguments[2], arguments[3]);
            String mode = arguments[1].equals("--readonly") ? "-fr" : "-f";
            // Two at once would open the same free device, which then counts as in use.
            Files.createSymbolicLink(
                    mapping,
                    Path.of(
                            super.run(
                                    "flock",
                                    "/dev/loop-control",
                                    "losetup",
                                    mode,
                                    "--show",
                                    "-o16M",
                                    arguments[3])));
            deviceOfMapping.put(last, arguments[3]);
            return "";
        }
        if (call.startsWith("cryptsetup status")) {
            return mapping
                    + " is active.\n  type:    LUKS2\n  device:  "
                    + deviceOfMapping.get(last);
        }
        if (call.startsWith("cryptsetup close")) {
            super.run("losetup", "-d", mapping.toRealPath().toString());
            Files.delete(mapping);
            return "";
        }
        if (program.equals("mkfs.ext4")) {
            // A loop device would discard what a hard disk keeps.
            return super.run(
                    program,
                    Stream.of(arguments)
                            .map(word -> word.replaceFirst("^-E", "-Enodiscard,"))
                            .toArray(String[]::new));
        }
        return super.run(program, arguments);
    }

    @Override
    public void replace(Path file, byte[] content) throws IOException {
        step(String.valueOf(file.getFileName()));
        super.replace(file, content);
    }
}
