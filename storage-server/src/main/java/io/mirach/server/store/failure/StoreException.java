package io.mirach.server.store.failure;

import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.util.regex.Pattern;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/**
 * The local store failed: a full or broken disk, damaged files, or use after close. Whoever applies
 * log entries lets it pass, and the process stops: a replica that skipped an entry must not go on.
 */
public final class StoreException extends RuntimeException {
    private static final long serialVersionUID = 1L;
    // EMFILE, ENFILE and ENOMEM. RocksDB passes on the C library's words, and not the number.
    private static final Pattern SHORTAGE =
            Pattern.compile("Too many open files|Cannot allocate memory");
    private static final Pattern FULL =
            Pattern.compile("No space left on device|Disk quota exceeded");

    private final boolean unreadable;

    public StoreException(String detail) {
        super(detail);
        this.unreadable = false;
    }

    public StoreException(String detail, Throwable cause) {
        this(detail, cause, false);
    }

    private StoreException(String detail, Throwable cause, boolean unreadable) {
        super(detail + ": " + cause.getMessage(), cause);
        this.unreadable = unreadable;
    }

    /** What a read met: if the disk refused it, that is damage, and no end of the disk. */
    public static StoreException ofRead(String detail, RocksDBException cause) {
        return new StoreException(detail, cause, isUnreadable(cause));
    }

    /**
     * Whether what was written there is not on the disk any more, or cannot be read; the disk
     * itself may work.
     */
    public boolean isCorruption() {
        return unreadable
                || getCause() instanceof RocksDBException e && isCorruption(e.getStatus());
    }

    /** Whether it was a read that met such damage. A write that fails is the end of the disk. */
    public boolean isUnreadable() {
        return unreadable;
    }

    private static boolean isCorruption(Status status) {
        return status != null
                && status.getCode() == Status.Code.Corruption
                && !isShortage(status.getState());
    }

    /** Whether a read failed for what it should read: a bad checksum, or a bad sector. */
    public static boolean isUnreadable(RocksDBException e) {
        return e.getStatus() != null && isUnreadable(e.getStatus().getCode(), e.getMessage());
    }

    public static boolean isUnreadable(Status.Code code, String error) {
        return (code == Status.Code.Corruption || code == Status.Code.IOError)
                && !isShortage(error);
    }

    /** Whether the process lacked descriptors or memory, which says nothing about a file. */
    public static boolean isShortage(String error) {
        return error != null && SHORTAGE.matcher(error).find();
    }

    /** The same of this failure. */
    public boolean isShortage() {
        return isShortage(getMessage());
    }

    /** Whether the disk refused a file beside RocksDB, though nothing was lacking. */
    public boolean isFileFault() {
        return getCause() instanceof IOException
                && !(getCause() instanceof ClosedChannelException)
                && !isShortage()
                && !FULL.matcher(getMessage()).find();
    }

    public static boolean isNoSpace(RocksDBException e) {
        return e.getStatus() != null && e.getStatus().getSubCode() == Status.SubCode.NoSpace;
    }
}
