package io.mirach.ops.disk;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Whether a directory outlasts this machine's own disks, as keys and backups must. Blocks. */
public final class OutsideDisk {
    private OutsideDisk() {}

    /**
     * Empty if it does.
     *
     * @param real an existing directory, without links
     * @param dataDisks devices and directories, besides those that Mirach has mounted
     */
    public static Optional<String> objection(NodeHost host, Path real, List<Path> dataDisks)
            throws IOException {
        if (Set.of("tmpfs", "ramfs", "devtmpfs").contains(Files.getFileStore(real).type())) {
            return Optional.of(real + " is in memory, and a reboot would erase it");
        }
        for (String system : List.of("/", LuksDisk.KEYS)) {
            if (Underlay.shareDisk(real, host.file(system))) {
                return Optional.of(real + " is on the system disk, and would be lost with it");
            }
        }
        List<Path> disks = new ArrayList<>(dataDisks);
        disks.addAll(new PreparedDevices(host).inUse());
        disks.addAll(new ServiceConfig(host).dataDirs());
        for (Path disk : disks) {
            // A mistyped device is the business of the disks' own checks.
            if (Files.exists(NodeHost.parent(disk)) && Underlay.shareDisk(real, disk)) {
                return Optional.of(real + " is on the same disk as " + disk + ", which holds data");
            }
        }
        return Optional.empty();
    }
}
