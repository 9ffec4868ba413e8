package io.mirach.server.simulation.world;

import io.mirach.raft.FileStores;
import java.nio.file.FileStore;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.FileStoreAttributeView;

/** A disk of its own for each data dir, which never fills. */
public class SimulatedFileStore extends FileStore implements FileStores.Dedicated {
    private final Path folder;

    public SimulatedFileStore(Path folder) {
        this.folder = folder;
    }

    @Override
    public String name() {
        return "/dev/" + folder.getFileName();
    }

    @Override
    public String type() {
        return "simulated";
    }

    @Override
    public boolean isReadOnly() {
        return false;
    }

    @Override
    public long getTotalSpace() {
        return 100L << 30;
    }

    @Override
    public long getUsableSpace() {
        return 99L << 30;
    }

    @Override
    public long getUnallocatedSpace() {
        return getUsableSpace();
    }

    @Override
    public boolean supportsFileAttributeView(Class<? extends FileAttributeView> type) {
        return false;
    }

    @Override
    public boolean supportsFileAttributeView(String name) {
        return false;
    }

    @Override
    public <V extends FileStoreAttributeView> V getFileStoreAttributeView(Class<V> type) {
        return null;
    }

    @Override
    public Object getAttribute(String attribute) {
        throw new UnsupportedOperationException(attribute);
    }
}
