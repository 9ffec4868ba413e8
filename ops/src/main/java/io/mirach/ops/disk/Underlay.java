package io.mirach.ops.disk;

import io.mirach.server.node.dir.DeviceStack;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Optional;

/** What a device or directory lies on. One that does not exist yet counts as its parent. */
final class Underlay {
    private Underlay() {}

    static boolean isEncrypted(Path path) throws IOException {
        Optional<DeviceStack> stack = stackOf(existing(path));
        return stack.isPresent() && stack.get().isEncrypted();
    }

    /** Whether whoever takes one physical disk may get both. */
    static boolean shareDisk(Path one, Path other) throws IOException {
        Path first = existing(one);
        Path second = existing(other);
        Optional<DeviceStack> firstStack = stackOf(first);
        Optional<DeviceStack> secondStack = stackOf(second);
        return firstStack.isPresent() && secondStack.isPresent()
                ? !Collections.disjoint(firstStack.get().disks(), secondStack.get().disks())
                : Files.getAttribute(first, "unix:dev")
                        .equals(Files.getAttribute(second, "unix:dev"));
    }

    private static Path existing(Path path) {
        Path found = path.toAbsolutePath();
        while (!Files.exists(found)) {
            found = NodeHost.parent(found);
        }
        return found;
    }

    private static Optional<DeviceStack> stackOf(Path path) throws IOException {
        if (BlockDevice.isAt(path)) {
            return DeviceStack.ofDevice(path);
        }
        Optional<DeviceStack> stack = DeviceStack.ofDirectory(path);
        if (stack.isPresent()) {
            return stack;
        }
        // Btrfs has numbers of its own, but the table of mounts names its device.
        String source = Files.getFileStore(path).name();
        return source.startsWith("/dev/") && BlockDevice.isAt(Path.of(source))
                ? DeviceStack.ofDevice(Path.of(source))
                : Optional.empty();
    }
}
