package io.mirach.server.node.dir;

import io.mirach.server.store.direct.FileSpace;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Adds up what {@code du} would for a data dir, a few files at a time. Blocks; not thread-safe. */
final class FolderWalk implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(FolderWalk.class);

    private record Folder(DirectoryStream<Path> stream, Iterator<Path> entries) {}

    private final Path logs;
    private final Deque<Folder> open = new ArrayDeque<>();
    private long bytes;
    private long logBytes;

    /**
     * @param root may be a link to where the disk is mounted
     */
    FolderWalk(Path root, Path logs) throws IOException {
        this.logs = logs;
        this.bytes = FileSpace.allocatedBytes(root);
        enter(root);
    }

    /** Returns whether the walk is complete. */
    boolean advance(int maxFiles) {
        for (int i = 0; i < maxFiles && !open.isEmpty(); i++) {
            try {
                Iterator<Path> entries = open.element().entries();
                if (entries.hasNext()) {
                    count(entries.next());
                } else {
                    leave();
                }
            } catch (DirectoryIteratorException e) {
                leave();
            } catch (IOException e) {
                LOG.trace("files come and go while the store works", e);
            }
        }
        return open.isEmpty();
    }

    private void count(Path file) throws IOException {
        boolean ofLog = file.startsWith(logs);
        if (Files.isDirectory(file, LinkOption.NOFOLLOW_LINKS)) {
            enter(file);
        } else if (ofLog && isCountedInStore(file)) {
            return;
        }
        long allocated = FileSpace.allocatedBytes(file);
        bytes += allocated;
        logBytes += ofLog ? allocated : 0;
    }

    /** Log segments that hold blocks have a second name in the store. */
    private static boolean isCountedInStore(Path file) throws IOException {
        return file.getFileName().toString().startsWith("log_")
                && (int) Files.getAttribute(file, "unix:nlink") > 1;
    }

    @SuppressWarnings("StreamResourceLeak") // Closed by leave.
    private void enter(Path folder) throws IOException {
        DirectoryStream<Path> stream = Files.newDirectoryStream(folder);
        open.push(new Folder(stream, stream.iterator()));
    }

    private void leave() {
        try {
            open.pop().stream().close();
        } catch (IOException e) {
            LOG.debug("cannot close a folder", e);
        }
    }

    long bytes() {
        return bytes;
    }

    long logBytes() {
        return logBytes;
    }

    @Override
    public void close() {
        while (!open.isEmpty()) {
            leave();
        }
    }
}
