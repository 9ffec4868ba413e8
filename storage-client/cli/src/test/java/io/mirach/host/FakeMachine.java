package io.mirach.host;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/** A host with root, udev and systemd, whose kernel has at most one NVMe disk: nvme7n1. */
public final class FakeMachine extends Machine {
    private static final String DISK = "/sys/block/nvme7n1";

    /** Lines written to /dev/nvme-fabrics that made a controller. */
    public final List<String> connected = new ArrayList<>();

    public final List<String> commands = new ArrayList<>();
    public final Set<String> deadPorts = new HashSet<>();
    public boolean hasModule = true;
    public boolean showsDisk = true;
    public final Set<Path> claimed = new HashSet<>();

    private final UUID namespace;

    public FakeMachine(Path root, UUID namespace) {
        super(root);
        this.namespace = namespace;
        put("/proc/self/status", "Name:\tjava\nUid:\t0\t0\t0\t0\n");
        put("/sys/module/nvme_core/parameters/multipath", "Y");
        put("/run/udev/control", "");
        put("/run/systemd/system/other.service", "");
        put("/usr/lib/systemd/system/mirach-disks.service", "");
    }

    @Override
    protected boolean isClaimed(Path device) {
        return claimed.contains(device);
    }

    public void put(String file, String text) {
        try {
            Files.createDirectories(file(file).getParent());
            Files.writeString(file(file), text + "\n");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public void link(String file, Path target) throws IOException {
        Files.createDirectories(file(file).getParent());
        Files.deleteIfExists(file(file));
        Files.createSymbolicLink(file(file), target);
    }

    public void remove(String folder) throws IOException {
        try (Stream<Path> tree = Files.walk(file(folder))) {
            for (Path each : tree.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(each);
            }
        }
    }

    /** Of each controller. */
    public List<String> all(String attribute) {
        return NvmeHost.controllerFolders(this).stream()
                .map(folder -> read(folder.resolve(attribute)).orElseThrow())
                .toList();
    }

    @Override
    protected void run(String... command) throws IOException {
        commands.add(String.join(" ", command));
        if (command[0].equals("modprobe")) {
            if (!hasModule) {
                throw new IOException("Module nvme-tcp not found");
            }
            put("/sys/module/nvme_tcp/refcnt", "0");
            put("/dev/nvme-fabrics", "");
        }
    }

    @Override
    protected void tell(Path file, String text) throws IOException {
        if (file.equals(file("/dev/nvme-fabrics"))) {
            connect(text);
        } else if (file.endsWith("delete_controller")) {
            remove("/sys/class/nvme/" + file.getParent().getFileName());
            String owner = read(file(DISK + "/device/subsysnqn")).orElse(null);
            if (owner != null && !all("subsysnqn").contains(owner)) {
                remove(DISK);
                remove("/dev/nvme7n1");
            }
        } else {
            throw new IOException("No such file or directory");
        }
    }

    private void connect(String line) throws IOException {
        Map<String, String> options = new HashMap<>();
        for (String option : line.split(",", -1)) {
            options.put(option.split("=", 2)[0], option.split("=", 2)[1]);
        }
        if (deadPorts.contains(options.get("trsvcid"))) {
            throw new IOException("Connection refused");
        }
        String folder = "/sys/class/nvme/nvme" + connected.size() + "/";
        connected.add(line);
        put(folder + "subsysnqn", options.get("nqn"));
        put(folder + "state", "live");
        for (String secret : List.of("dhchap_secret", "dhchap_ctrl_secret")) {
            put(folder + secret, options.getOrDefault(secret, "none"));
        }
        put(
                folder + "address",
                "traddr=%s,trsvcid=%s,src_addr=127.0.0.1"
                        .formatted(options.get("traddr"), options.get("trsvcid")));
        // As Linux, it ignores a namespace that another subsystem has.
        if (showsDisk && !Files.exists(file(DISK))) {
            put(DISK + "/wwid", "uuid." + namespace);
            put(DISK + "/dev", "259:3");
            put(DISK + "/device/subsysnqn", options.get("nqn"));
            put("/dev/nvme7n1", "");
            link("/dev/disk/by-id/nvme-uuid." + namespace, file("/dev/nvme7n1"));
        }
    }
}
