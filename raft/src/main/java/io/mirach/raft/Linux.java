package io.mirach.raft;

import com.sun.jna.Native;
import com.sun.jna.Platform;
import com.sun.jna.Pointer;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The system calls that Java lacks. Each returns a negated {@code errno} if it fails. Java's own
 * direct reads take whole pages, twice the bytes of a block in a log, and only one at a time.
 */
@NullMarked
public final class Linux {
    public static final int EPERM = 1;
    public static final int EINTR = 4;
    public static final int EINVAL = 22;
    public static final int EOPNOTSUPP = 95;

    private static final Logger LOG = LoggerFactory.getLogger(Linux.class);
    private static final boolean IS_ARM = Platform.ARCH.equals("aarch64");
    private static final int O_CLOEXEC = 0x80000;
    private static final int O_DIRECT = IS_ARM ? 0x10000 : 0x4000;
    private static final int O_NOATIME = 0x40000;
    private static final int O_WRONLY = 1;
    private static final int MADV_HUGEPAGE = 14;
    private static final long AT_FDCWD = -100;
    private static final long AT_SYMLINK_NOFOLLOW = 0x100;
    private static final int STATX_BLOCKS = 0x400;
    private static final long STATX = IS_ARM ? 291 : 332;
    private static final long FALLOCATE = IS_ARM ? 47 : 285;
    private static final long IO_SETUP = IS_ARM ? 0 : 206;
    private static final long IO_GETEVENTS = IS_ARM ? 4 : 208;
    private static final long IO_SUBMIT = IS_ARM ? 2 : 209;
    private static final AtomicBoolean TOLD_OF_IO_SETUP = new AtomicBoolean();

    /** If not, nothing here may be called. */
    public static final boolean IS_LOADED = load();

    private Linux() {}

    private static boolean load() {
        if (!Platform.isLinux() || !(IS_ARM || Platform.ARCH.equals("x86-64"))) {
            return false;
        }
        // Else JNA starts ldconfig, to find libraries that nobody needs here.
        System.getProperties().putIfAbsent("jna.platform.library.path", "");
        try {
            Native.register(Linux.class, Platform.C_LIBRARY_NAME);
            return true;
        } catch (LinkageError e) {
            LOG.warn("Blocks are read one by one, through the page cache: {}", e.toString());
            return false;
        }
    }

    private static native int open(byte[] path, int flags);

    /** JNA's own conversion calls back into Java, which takes a sixth of the time of an open. */
    private static int open(String path, int flags) {
        return open(Native.toByteArray(path), flags);
    }

    private static native int eventfd(int count, int flags);

    private static native int madvise(long address, long bytes, int advice);

    private static native String strerror(int errno);

    public static native int close(int descriptor);

    private static native long syscall(long number, long a, long b, long c, long d, long e);

    private static native long syscall(long number, long a, String b, long c, long d, long[] e);

    private static native long syscall(long number, long a, long b, long[] c);

    private static native long syscall(long number, long a, long[] b);

    private static long orError(long result) {
        return result < 0 ? -Native.getLastError() : result;
    }

    public static int openDirect(String path) {
        // A new access time would make a read wait for the journal. Only the owner may refuse it.
        long result = orError(open(path, O_DIRECT | O_CLOEXEC | O_NOATIME));
        return (int) (result == -EPERM ? orError(open(path, O_DIRECT | O_CLOEXEC)) : result);
    }

    public static int openDirectForWriting(String path) {
        return (int) orError(open(path, O_WRONLY | O_DIRECT | O_CLOEXEC));
    }

    /** As in the messages of Java's own I/O errors. */
    public static String errorText(int errno) {
        return strerror(errno);
    }

    /** Of a direct buffer's index 0. */
    public static long address(ByteBuffer buffer) {
        return Pointer.nativeValue(Native.getDirectBufferPointer(buffer));
    }

    public static long allocatedBytes(String path) {
        // A struct statx. Its seventh word counts units of 512 bytes.
        long[] status = new long[32];
        long result =
                orError(syscall(STATX, AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, STATX_BLOCKS, status));
        return result < 0 ? result : status[6] * 512;
    }

    public static long fallocate(String path, int mode, long offsetBytes, long bytes) {
        int descriptor = (int) orError(open(path, O_WRONLY | O_CLOEXEC));
        if (descriptor < 0) {
            return descriptor;
        }
        long result = orError(syscall(FALLOCATE, descriptor, mode, offsetBytes, bytes, 0));
        close(descriptor);
        return result;
    }

    /** If it is refused, the pages stay small. */
    public static void adviseHugePages(long address, long bytes) {
        madvise(address, bytes, MADV_HUGEPAGE);
    }

    public static int openEventCounter() {
        return (int) orError(eventfd(0, O_CLOEXEC));
    }

    /** Returns the context. The first failure is logged: readers try again with each read. */
    public static long ioSetup(int requests) {
        long[] context = new long[1];
        long result = orError(syscall(IO_SETUP, requests, context));
        if (result < 0 && !TOLD_OF_IO_SETUP.getAndSet(true)) {
            LOG.warn(
                    "Linux refuses asynchronous I/O (io_setup: {}), so reads and log writes may be"
                            + " slower. Raise fs.aio-max-nr if it is used up, and restart the node",
                    errorText((int) -result));
        }
        return result < 0 ? result : context[0];
    }

    public static long ioSubmit(long context, long[] requestAddresses) {
        return orError(syscall(IO_SUBMIT, context, requestAddresses.length, requestAddresses));
    }

    /** Waits for the least number of events, or until the timeout. */
    public static long ioGetEvents(
            long context, int least, int most, long eventsAddress, long timeoutAddress) {
        return orError(syscall(IO_GETEVENTS, context, least, most, eventsAddress, timeoutAddress));
    }
}
