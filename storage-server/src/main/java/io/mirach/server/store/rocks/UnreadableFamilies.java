package io.mirach.server.store.rocks;

import io.mirach.raft.DurableFiles;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The column families with files that are missing or cannot be read. RocksDB would try their
 * compaction for ever. So their names are kept in a folder, and nothing compacts them until their
 * replicas are rebuilt. Thread-safe.
 */
public final class UnreadableFamilies {
    private static final Logger LOG = LoggerFactory.getLogger(UnreadableFamilies.class);
    private static final String FOLDER = "unreadable";

    private final Path folder;
    private final Set<String> names = ConcurrentHashMap.newKeySet();
    private final Map<String, Consumer<String>> watchers = new ConcurrentHashMap<>();
    // Of all column families: RocksDB also compacts those that no group has open. Under this.
    private final Map<String, ColumnFamilyHandle> handles = new HashMap<>();

    public UnreadableFamilies(Path dir) throws IOException {
        this.folder = dir.resolve(FOLDER);
        if (Files.isDirectory(folder)) {
            try (DirectoryStream<Path> files = Files.newDirectoryStream(folder)) {
                files.forEach(file -> names.add(file.getFileName().toString()));
            }
        }
    }

    public boolean contains(String name) {
        return names.contains(name);
    }

    /** Borrows the handle until {@link #forget}. */
    public synchronized void opened(String name, ColumnFamilyHandle handle) {
        handles.put(name, handle);
    }

    /** The column family is about to be dropped. */
    public synchronized void forget(String name) throws IOException {
        handles.remove(name);
        if (names.remove(name)) {
            Files.deleteIfExists(folder.resolve(name));
        }
    }

    /** See {@link ColumnFamily#whenUnreadable}. */
    void watch(String name, Consumer<String> watcher) {
        watchers.put(name, watcher);
        if (contains(name)) {
            watcher.accept("one of its files is damaged");
        }
    }

    /**
     * Tells the watcher, and keeps nothing. After a bad cable, or with no other replica to rebuild
     * from, a restart must bring the replica back as it was.
     */
    void report(String name, String why) {
        watchers.getOrDefault(name, unwatched -> {}).accept(why);
    }

    void unwatch(String name) {
        watchers.remove(name);
    }

    /**
     * Finds tables that are missing or cut, once all column families are {@link #opened}. Without
     * {@code paranoid_checks} RocksDB starts with them, and the replica would count as whole.
     */
    public void checkTables(RocksDB db) throws RocksDBException {
        // Compactions are running already.
        db.disableFileDeletions();
        try {
            for (LiveFileMetaData table : db.getLiveFilesMetaData()) {
                File file = new File(table.path(), table.fileName());
                if (file.length() < table.size()) {
                    String name = new String(table.columnFamilyName(), StandardCharsets.UTF_8);
                    found(
                            db,
                            name,
                            file + " is missing, or has less than " + table.size() + " bytes");
                }
            }
        } finally {
            db.enableFileDeletions();
        }
    }

    /** A file cannot be read. */
    synchronized void found(RocksDB db, String name, String why) throws RocksDBException {
        ColumnFamilyHandle handle = handles.get(name);
        if (handle == null) {
            return;
        }
        if (names.add(name)) {
            LOG.error("A file of {} cannot be read: {}", name, why);
            keep(name);
            report(name, why);
        }
        db.setOptions(
                handle,
                MutableColumnFamilyOptions.builder().setDisableAutoCompactions(true).build());
    }

    private void keep(String name) {
        try {
            Files.createDirectories(folder);
            DurableFiles.replace(folder.resolve(name), new byte[0]);
        } catch (IOException e) {
            LOG.error("After the next start {} is compacted again", name, e);
        }
    }
}
