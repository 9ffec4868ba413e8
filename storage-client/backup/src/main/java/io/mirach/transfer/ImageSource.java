package io.mirach.transfer;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.ByteArrayInputStream;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.ReadableByteChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Arrays;
import java.util.Optional;

/**
 * Where an image comes from: a file or block device, which can be read again and at any place, or a
 * pipe, which gives each byte once. It is opened once, and what was read to recognise it is read
 * again with the rest. All reads can be interrupted. Confined to one thread.
 */
final class ImageSource implements AutoCloseable {
    static final String STANDARD_INPUT = "standard input";

    /** So much of the beginning is looked at. It holds a GPT, and the mark of an ISO image. */
    static final int BEGINNING_BYTES = 64 << 10;

    /** So much of the end is looked at: some formats have their mark there. */
    static final int END_BYTES = 512;

    private static final long CHECK_STEP_BYTES = 64 << 20;

    private final String name;
    private final ReadableByteChannel channel;
    // Empty for a pipe.
    private final Optional<Place> place;
    private final byte[] beginning;
    private boolean taken;
    private long readBytes;

    /**
     * @param seen as it was when it was opened
     */
    private record Place(Path path, FileChannel channel, FileState seen) {}

    private ImageSource(String name, ReadableByteChannel channel, Optional<Place> place)
            throws IOException {
        this.name = name;
        this.channel = channel;
        this.place = place;
        this.beginning =
                place.isPresent()
                        ? readAt(place.get(), 0, BEGINNING_BYTES)
                        : ofPipe(channel).readNBytes(BEGINNING_BYTES);
    }

    /** A file, a block device, a named pipe, or a symbolic link to one of them. */
    static ImageSource open(Path path) throws IOException {
        FileChannel channel;
        BasicFileAttributes attributes;
        try {
            attributes = Files.readAttributes(path, BasicFileAttributes.class);
            if (attributes.isDirectory()) {
                throw new MirachException(
                        ErrorCode.INVALID_ARGUMENT, path + " is a folder, not the image of a disk");
            }
            channel = FileChannel.open(path);
        } catch (NoSuchFileException e) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, "there is no file " + path, e);
        } catch (AccessDeniedException e) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT, "this user may not read " + path, e);
        }
        try {
            // Of devices, only disks have a size.
            boolean anywhere = attributes.isRegularFile() || channel.size() > 0;
            return new ImageSource(
                    path.toString(),
                    channel,
                    anywhere
                            ? Optional.of(new Place(path, channel, FileState.of(path, channel)))
                            : Optional.empty());
        } catch (IOException | RuntimeException e) {
            channel.close();
            throw e;
        }
    }

    /** This process's. As a file if it is one, so that its holes and its size are known. */
    static ImageSource ofStandardInput() throws IOException {
        FileChannel input = new FileInputStream(FileDescriptor.in).getChannel();
        Path file = Path.of("/dev/stdin");
        return Files.isRegularFile(file) && input.position() == 0
                ? open(file)
                // Unlike a stream, a channel can be interrupted while it waits.
                : new ImageSource(STANDARD_INPUT, input, Optional.empty());
    }

    /** What somebody else opened. */
    static ImageSource ofStream(String name, InputStream in) throws IOException {
        return new ImageSource(name, Channels.newChannel(in), Optional.empty());
    }

    /** For messages. */
    String name() {
        return name;
    }

    /** The file or device; empty for a pipe. */
    Optional<Path> file() {
        return place.map(Place::path);
    }

    /** Of a file or device; empty for a pipe. */
    Optional<Long> sizeBytes() {
        return place.map(p -> p.seen().sizeBytes());
    }

    /** The first {@link #BEGINNING_BYTES}, or all there are. */
    byte[] beginning() {
        return beginning.clone();
    }

    /** The last {@link #END_BYTES} of a file or device, or all there are; of a pipe none. */
    byte[] end() throws IOException {
        return place.isPresent()
                ? readAt(
                        place.get(),
                        Math.max(0, place.get().seen().sizeBytes() - END_BYTES),
                        END_BYTES)
                : new byte[0];
    }

    /** Some bytes of a file or device; fewer than asked for only where it ends. */
    byte[] readAt(long offsetBytes, int lengthBytes) throws IOException {
        return readAt(place.orElseThrow(), offsetBytes, lengthBytes);
    }

    private static byte[] readAt(Place place, long offsetBytes, int lengthBytes)
            throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(lengthBytes);
        while (bytes.hasRemaining()
                && place.channel().read(bytes, offsetBytes + bytes.position()) > 0) {
            // Goes on where it is.
        }
        return Arrays.copyOf(bytes.array(), bytes.position());
    }

    /** All bytes from the beginning. From a pipe they can be had once. */
    InputStream bytes() throws IOException {
        if (place.isPresent()) {
            return bytes(0, place.get().seen().sizeBytes());
        }
        if (taken) {
            throw new IllegalStateException(name + " was read already");
        }
        taken = true;
        return new SequenceInputStream(new ByteArrayInputStream(beginning), ofPipe(channel));
    }

    /**
     * Hides that it may be a FileChannel: a stream asks those for their position, and a pipe has
     * none.
     */
    private static InputStream ofPipe(ReadableByteChannel pipe) {
        return Channels.newInputStream(
                new ReadableByteChannel() {
                    @Override
                    public int read(ByteBuffer into) throws IOException {
                        return pipe.read(into);
                    }

                    @Override
                    public boolean isOpen() {
                        return pipe.isOpen();
                    }

                    @Override
                    public void close() throws IOException {
                        pipe.close();
                    }
                });
    }

    /** A part of a file or device, but nothing that was added after it was opened. */
    InputStream bytes(long fromBytes, long toBytes) {
        // Not closed with the stream: it may be read again.
        return Channels.newInputStream(new Reading(place.orElseThrow(), fromBytes, toBytes));
    }

    private final class Reading implements ReadableByteChannel {
        private final Place place;
        private final long end;
        private long position;

        Reading(Place place, long from, long to) {
            this.place = place;
            this.position = from;
            this.end = Math.min(to, place.seen().sizeBytes());
        }

        @Override
        public int read(ByteBuffer into) throws IOException {
            long left = end - position;
            if (left <= 0) {
                return -1;
            }
            ByteBuffer part = into.slice();
            part.limit((int) Math.min(left, part.capacity()));
            int length = place.channel().read(part, position);
            readBytes += Math.max(0, length);
            if (readBytes >= CHECK_STEP_BYTES) {
                // A long import should not learn it at its end.
                readBytes = 0;
                checkUnchanged();
            }
            if (length > 0) {
                into.position(into.position() + length);
                position += length;
            }
            return length;
        }

        @Override
        public boolean isOpen() {
            return place.channel().isOpen();
        }

        @Override
        public void close() {}
    }

    /** Refuses a disk that is in use: its newest content may be in the memory of this system. */
    void checkNotInUse() throws IOException {
        if (place.isEmpty()) {
            return;
        }
        Path path = place.get().path();
        Optional<String> user =
                QemuLocks.areOn(path)
                        ? Optional.of("a virtual machine may write to it")
                        : DeviceNumber.of(path).flatMap(DeviceNumber::user);
        if (user.isPresent()) {
            throw new MirachException(ErrorCode.CONFLICT, name + " is in use: " + user.get())
                    .withRemedy("end that use, or import a snapshot or a copy");
        }
    }

    /**
     * Fails with CONFLICT if it can be seen that somebody wrote to the file since it was opened:
     * then what was read is a mixture.
     */
    void checkUnchanged() throws IOException {
        if (place.isEmpty()) {
            return;
        }
        Place then = place.get();
        FileState now;
        try {
            now = FileState.of(then.path(), then.channel());
        } catch (NoSuchFileException e) {
            // Deleted or renamed: what is open stays as it was.
            return;
        }
        if (!now.equals(then.seen())) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            name + " was written to or replaced while it was read")
                    .withRemedy(
                            "repeat the command once nobody writes to it; of a disk in use, import"
                                    + " a snapshot or a copy");
        }
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
