package io.mirach.server.store.direct;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** How many requests Linux queues for a block device, before it makes a submitter wait. */
final class DeviceQueue {
    /** That of a SATA disk. Assumed where sysfs tells nothing. */
    static final int SMALL = 64;

    private DeviceQueue() {}

    /** Of the device that holds a file. Blocks. */
    static int sizeFor(Path file) {
        try {
            return size(Path.of("/sys/dev/block"), (long) Files.getAttribute(file, "unix:dev"));
        } catch (IOException e) {
            return SMALL;
        }
    }

    static int size(Path devices, long number) {
        long major = (number >> 8) & 0xfff;
        long minor = (number & 0xff) | ((number >> 12) & 0xfff00);
        Path device = devices.resolve(major + ":" + minor);
        Path disk = Files.exists(device.resolve("partition")) ? device.resolve("..") : device;
        try {
            return Integer.parseInt(Files.readString(disk.resolve("queue/nr_requests")).strip());
        } catch (IOException | NumberFormatException e) {
            return SMALL;
        }
    }
}
