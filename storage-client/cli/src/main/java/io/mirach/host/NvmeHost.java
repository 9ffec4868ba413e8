package io.mirach.host;

import io.mirach.model.HostOrder;
import io.mirach.model.HostSecrets;
import io.mirach.model.NvmeAddress;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Linux's NVMe/TCP client. All state is the kernel's. Blocks; fails with a MirachException. */
public final class NvmeHost {
    private static final String FABRICS = "/dev/nvme-fabrics";
    private static final Pattern ADDRESS = Pattern.compile("traddr=([^,]+),trsvcid=(\\d{1,5})\\b");

    /**
     * One path to a disk.
     *
     * @param name such as nvme0
     * @param live whether it is connected now; else the kernel is trying
     */
    public record Controller(
            String name, String subsystem, InetSocketAddress gateway, boolean live) {
        public boolean leadsTo(NvmeAddress address) {
            return gateway.equals(new InetSocketAddress(address.ip(), address.port()));
        }
    }

    private final Machine machine;

    public NvmeHost(Machine machine) {
        this.machine = machine;
    }

    /** Fails unless this process may give the kernel orders. */
    public void requireRoot() {
        String status = Machine.read(machine.file("/proc/self/status")).orElse("");
        if (!Pattern.compile("(?m)^Uid:\\s+\\d+\\s+0\\s").matcher(status).find()) {
            throw new MirachException(
                            ErrorCode.FORBIDDEN, "only root on Linux can add and remove disks")
                    .withRemedy("repeat the command with sudo");
        }
    }

    /** Loads the kernel's client, unless it is there. */
    public void load() throws InterruptedException {
        String why = "there is no " + FABRICS;
        if (!Files.exists(machine.file("/sys/module/nvme_tcp"))) {
            try {
                machine.run("modprobe", "nvme-tcp");
            } catch (IOException failure) {
                // It may be built in all the same.
                why = String.valueOf(failure.getMessage());
            }
        }
        if (!Files.exists(machine.file(FABRICS))) {
            throw new MirachException(
                            ErrorCode.INVALID_CONFIG, "this kernel has no NVMe/TCP client: " + why)
                    .withRemedy(
                            "install the module nvme-tcp (Ubuntu: linux-modules-extra); in a"
                                    + " container, run the command on its host");
        }
    }

    /** Without it, two paths would be two disks. */
    public boolean hasMultipath() {
        return Machine.read(machine.file("/sys/module/nvme_core/parameters/multipath"))
                .equals(Optional.of("Y"));
    }

    /**
     * The line for /dev/nvme-fabrics. The kernel then reconnects each second, for ever.
     *
     * @throws IllegalArgumentException if the subsystem is no NQN
     */
    public static String options(HostIdentity host, String subsystem, NvmeAddress gateway) {
        // bin/mirach-disks compares the first three with what sysfs shows.
        return "nqn=%s,traddr=%s,trsvcid=%s,transport=tcp,hostnqn=%s,hostid=%s"
                        .formatted(
                                HostOrder.checkHost(subsystem),
                                gateway.ip().getHostAddress(),
                                gateway.port(),
                                host.nqn(),
                                host.id())
                + ",ctrl_loss_tmo=-1,reconnect_delay=1";
    }

    /** The same with secrets, so the line must not be shown. */
    public static String options(
            HostIdentity host,
            String subsystem,
            NvmeAddress gateway,
            Optional<HostSecrets> secrets) {
        return options(host, subsystem, gateway)
                + secrets.map(both -> ",dhchap_secret=" + both.host().text()).orElse("")
                + secrets.flatMap(HostSecrets::controller)
                        .map(secret -> ",dhchap_ctrl_secret=" + secret.text())
                        .orElse("");
    }

    /** Whether it has DH-HMAC-CHAP. Kernels without it may list and accept its options too. */
    public boolean canAuthenticate() {
        return Files.exists(machine.file("/sys/bus/workqueue/devices/nvme-auth-wq"));
    }

    /** Those with which it was connected. */
    public Optional<HostSecrets> secretsOf(Controller controller) {
        return secret(controller, "dhchap_secret")
                .map(host -> HostSecrets.parse(host, secret(controller, "dhchap_ctrl_secret")));
    }

    private Optional<String> secret(Controller controller, String attribute) {
        return Machine.read(machine.file("/sys/class/nvme/" + controller.name()).resolve(attribute))
                .filter(text -> !text.equals("none"));
    }

    /**
     * Linux lets every user read a controller's secrets in sysfs. Closing those files would be too
     * late, since they exist while it connects. So this closes the folder in which they will
     * appear.
     */
    private void hideSecrets() {
        Path controllers = machine.file("/sys/class/nvme-fabrics/ctl");
        try {
            Files.setPosixFilePermissions(
                    controllers, PosixFilePermissions.fromString("rwx------"));
        } catch (IOException failure) {
            throw Machine.cannot("close " + controllers + " to other users", failure);
        }
    }

    /** Adds the path, unless the kernel has it. The kernel does not repeat a first attempt. */
    public void connect(HostIdentity host, String subsystem, NvmeAddress gateway) {
        connect(host, subsystem, gateway, Optional.empty());
    }

    public void connect(
            HostIdentity host,
            String subsystem,
            NvmeAddress gateway,
            Optional<HostSecrets> secrets) {
        if (secrets.isPresent()) {
            hideSecrets();
        }
        try {
            if (controller(subsystem, gateway).isEmpty()) {
                machine.tell(machine.file(FABRICS), options(host, subsystem, gateway, secrets));
            }
        } catch (IOException failure) {
            // Another process may have been first.
            if (controller(subsystem, gateway).isEmpty()) {
                throw new MirachException(
                        ErrorCode.UNREACHABLE, gateway + ": " + failure.getMessage(), failure);
            }
        }
    }

    public Optional<Controller> controller(String subsystem, NvmeAddress gateway) {
        return controllers(subsystem).stream().filter(each -> each.leadsTo(gateway)).findFirst();
    }

    public List<Controller> controllers(String subsystem) {
        return controllerFolders(machine).stream()
                .filter(folder -> has(folder, "subsysnqn", subsystem))
                .flatMap(folder -> controllerIn(folder, subsystem).stream())
                .toList();
    }

    /** Those that were connected under that name, to whichever subsystem. */
    public List<Controller> controllers(HostIdentity host) {
        return controllerFolders(machine).stream()
                .filter(folder -> has(folder, "hostnqn", host.nqn()))
                .flatMap(folder -> Machine.read(folder.resolve("subsysnqn")).stream())
                // Until its first Connect is through, a controller shows "(efault)".
                .filter(subsystem -> subsystem.startsWith("nqn."))
                .distinct()
                .flatMap(subsystem -> controllers(subsystem).stream())
                .toList();
    }

    static List<Path> controllerFolders(Machine machine) {
        return Machine.list(machine.file("/sys/class/nvme"), "nvme\\d+");
    }

    private static Optional<Controller> controllerIn(Path folder, String subsystem) {
        Matcher address = ADDRESS.matcher(Machine.read(folder.resolve("address")).orElse(""));
        String state = Machine.read(folder.resolve("state")).orElse("dead");
        if (!address.lookingAt() || state.startsWith("deleting") || state.equals("dead")) {
            return Optional.empty();
        }
        return Optional.of(
                new Controller(
                        Machine.name(folder),
                        subsystem,
                        new InetSocketAddress(
                                NvmeAddress.ip(address.group(1).replaceFirst("%.*", "")),
                                Integer.parseInt(address.group(2))),
                        state.equals("live")));
    }

    private static boolean has(Path folder, String attribute, String value) {
        return Machine.read(folder.resolve(attribute)).equals(Optional.of(value));
    }

    /** The disk, and the hidden ones of its paths: nvme0n1, nvme0c1n1. */
    private Stream<Path> blockFolders(UUID namespace) {
        return Machine.list(machine.file("/sys/block"), "nvme\\d+(c\\d+)?n\\d+").stream()
                // Asked for the uuid of a disk that has none, the kernel logs a warning.
                .filter(folder -> has(folder, "wwid", "uuid." + namespace));
    }

    /** Those that offer the namespace. While an old one does, Linux ignores it in a new one. */
    public List<String> subsystems(UUID namespace) {
        return blockFolders(namespace)
                .flatMap(folder -> Machine.read(folder.resolve("device/subsysnqn")).stream())
                .distinct()
                .toList();
    }

    /** The kernel's name of the disk, such as nvme0n1, once it is in /dev. */
    public Optional<String> disk(UUID namespace) {
        return blockFolders(namespace)
                .map(Machine::name)
                .filter(name -> !name.contains("c") && Files.exists(machine.file("/dev/" + name)))
                .findFirst();
    }

    /** Whether {@link #link} is going to come. */
    public boolean hasUdev() {
        return Files.exists(machine.file("/run/udev/control"));
    }

    /** The name that never changes, once it leads to that disk. */
    public Optional<String> link(UUID namespace, String disk) {
        String link = "/dev/disk/by-id/nvme-uuid." + namespace;
        try {
            return Files.isSameFile(machine.file(link), machine.file("/dev/" + disk))
                    ? Optional.of(link)
                    : Optional.empty();
        } catch (IOException notYet) {
            return Optional.empty();
        }
    }

    /**
     * What uses the disk or its partitions, in words; empty if nothing does, or it is not there.
     */
    public List<String> users(UUID namespace) {
        return disk(namespace).map(disk -> new DiskUsers(machine, disk).all()).orElse(List.of());
    }

    /** Writes what the kernel still has for the disk. */
    public void flush(UUID namespace) {
        for (String disk : disk(namespace).stream().toList()) {
            try (FileChannel device = FileChannel.open(machine.file("/dev/" + disk))) {
                device.force(true);
            } catch (IOException failure) {
                throw Machine.cannot("flush /dev/" + disk, failure);
            }
        }
    }

    /** Removes every path, and so the disk, whoever uses it: ask {@link #users} first. */
    public void disconnect(String subsystem) {
        controllers(subsystem).forEach(this::disconnect);
    }

    public void disconnect(Controller controller) {
        // The kernel gives the name of one that has gone to the next.
        Path folder = machine.file("/sys/class/nvme/" + controller.name());
        try {
            if (has(folder, "subsysnqn", controller.subsystem())) {
                machine.tell(folder.resolve("delete_controller"), "1");
            }
        } catch (IOException failure) {
            if (controllerIn(folder, controller.subsystem()).isPresent()) {
                throw Machine.cannot("disconnect " + controller.name(), failure);
            }
        }
    }
}
