package io.mirach.transfer;

import io.mirach.config.WrittenSize;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;

/** A disk, a partition or a logical volume that is written over. */
final class TargetDevice implements ExportTarget {
    private static final int STEP_BYTES = 1 << 20;

    private final Path path;
    private final FileChannel device;
    private final long deviceBytes;
    private final PrintWriter err;
    private boolean partial;

    private TargetDevice(Path path, FileChannel device, PrintWriter err) throws IOException {
        this.path = path;
        this.device = device;
        this.err = err;
        this.deviceBytes = device.size();
    }

    static boolean is(Path path) throws IOException {
        return DeviceNumber.of(path).isPresent();
    }

    /**
     * Fails with CONFLICT if it is in use, or without {@code force}.
     *
     * @param err is told if the device is left with a part of an export
     */
    static TargetDevice open(Path path, boolean force, PrintWriter err) throws IOException {
        if (!force) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            path + " is a block device, and what it holds would be lost")
                    .withRemedy("to write over it, add --force");
        }
        Optional<String> user = DeviceNumber.of(path).flatMap(DeviceNumber::user);
        if (user.isPresent()) {
            throw new MirachException(ErrorCode.CONFLICT, path + " is in use: " + user.get());
        }
        FileChannel opened =
                FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE);
        return new TargetDevice(path, opened, err);
    }

    @Override
    public WritableByteChannel channel() {
        partial = true;
        return device;
    }

    @Override
    public void expect(long sizeBytes) {
        if (sizeBytes > deviceBytes) {
            throw new MirachException(
                            ErrorCode.NO_SPACE,
                            "%s has %s (%d bytes), and the volume %s"
                                    .formatted(
                                            path,
                                            WrittenSize.format(deviceBytes),
                                            deviceBytes,
                                            WrittenSize.format(sizeBytes)))
                    .withRemedy("name a device of at least " + sizeBytes + " bytes");
        }
    }

    @Override
    public RawExport.Sink image() {
        partial = true;
        return new Overwriting(device);
    }

    @Override
    public boolean takes(ImageFormat format) {
        // qemu-img writes the others only to files, which can grow.
        return format == ImageFormat.RAW
                || format == ImageFormat.BACKUP
                || format == ImageFormat.QCOW2;
    }

    @Override
    public Path file() {
        partial = true;
        return path.toAbsolutePath();
    }

    @Override
    public String finish(long sizeBytes) throws IOException {
        device.force(true);
        partial = false;
        return sizeBytes > 0 && sizeBytes < deviceBytes
                ? "; the last " + (deviceBytes - sizeBytes) + " bytes of the device are as before"
                : "";
    }

    @Override
    public String leftBehind() {
        return "do not use what is on " + path;
    }

    @Override
    public void close() throws IOException {
        if (partial) {
            err.println("warning: " + path + " holds a part of the export, and is of no use");
            err.flush();
            partial = false;
        }
        device.close();
    }

    /**
     * Below a hole lie old data, which have to go. They are read first: a device that allocates its
     * space as it is written to stays thin, and is faster for it.
     */
    private static final class Overwriting implements RawExport.Sink {
        private final FileChannel device;
        private final ByteBuffer old = ByteBuffer.allocateDirect(STEP_BYTES);
        private final ByteBuffer zeroes = ByteBuffer.allocateDirect(STEP_BYTES);
        private long position;

        Overwriting(FileChannel device) {
            this.device = device;
        }

        @Override
        public void skip(long bytes) throws IOException {
            long end = position + bytes;
            while (position < end) {
                old.clear().limit((int) Math.min(end - position, STEP_BYTES));
                int length = device.read(old, position);
                if (length <= 0) {
                    throw new IOException("the device ends at " + position);
                }
                zeroes.clear().limit(length);
                if (old.flip().equals(zeroes)) {
                    position += length;
                } else {
                    put(zeroes);
                }
            }
        }

        @Override
        public void put(ByteBuffer bytes) throws IOException {
            while (bytes.hasRemaining()) {
                position += device.write(bytes, position);
            }
        }
    }
}
