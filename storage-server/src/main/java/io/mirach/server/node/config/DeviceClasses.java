package io.mirach.server.node.config;

import io.mirach.model.Pool;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The classes of a node's disks, by which pools choose them.
 *
 * @param byPath the paths are absolute and normalised
 * @param otherwise of all other folders
 * @param file the configuration that says so
 */
public record DeviceClasses(Map<Path, String> byPath, String otherwise, Optional<Path> file) {
    public static final DeviceClasses NONE =
            new DeviceClasses(Map.of(), Pool.DEFAULT_CLASS, Optional.empty());

    public DeviceClasses {
        byPath = Map.copyOf(byPath);
    }

    public String of(Path folder) {
        return byPath.getOrDefault(normal(folder), otherwise);
    }

    /** With the class that the file gives one folder now. Blocks; fails with INVALID_CONFIG. */
    public DeviceClasses readAgainFor(Path folder) {
        // A pipe can be read only once.
        DeviceClasses now =
                file.filter(Files::isRegularFile)
                        .map(path -> NodeConfigFile.read(path).deviceClasses())
                        .orElse(this);
        Map<Path, String> next = new HashMap<>(byPath);
        next.put(normal(folder), now.of(folder));
        return new DeviceClasses(next, otherwise, file);
    }

    static Path normal(Path folder) {
        return folder.toAbsolutePath().normalize();
    }
}
