package io.mirach.ops.setup;

import io.mirach.gateway.GatewayConfigFile;
import io.mirach.model.trust.Trust;
import io.mirach.ops.disk.DiskOwner;
import io.mirach.ops.disk.NodeHost;
import io.mirach.ops.disk.PreparedDevices;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.node.config.NodeConfig;
import io.mirach.server.node.config.NodeConfigFile;
import io.mirach.tls.Keyring;
import io.mirach.tls.PrivateFiles;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Undoes what setup, join and backup setup have done to this machine. Blocks. */
final class Reset {
    /** In the order in which they stop. */
    enum Kind {
        BACKUP,
        GATEWAY,
        NODE
    }

    private final Machine machine;
    private final NodeHost host;
    private final boolean wipe;
    private final Service node;
    private final List<Service> services = new ArrayList<>();
    private final PreparedDevices devices;
    private final List<Path> points;

    /** Changes nothing. */
    Reset(Machine machine, Set<Kind> kinds, boolean wipe) throws IOException {
        this.machine = machine;
        this.host = machine.host();
        this.wipe = wipe;
        this.node = new Service(machine, "node");
        this.devices = new PreparedDevices(host);
        this.points = kinds.contains(Kind.NODE) ? devices.inUse() : List.of();
        if (wipe && !kinds.contains(Kind.NODE)) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, "only a node has disks to erase")
                    .withRemedy("leave out --wipe");
        }
        for (Kind kind : kinds) {
            Service service = new Service(machine, kind.name().toLowerCase(Locale.ROOT));
            if (isConfigured(service)
                    || Files.exists(service.stateDir())
                    || (kind == Kind.NODE && !points.isEmpty())) {
                services.add(service);
            }
        }
    }

    private static boolean isConfigured(Service service) throws IOException {
        return Set.of(ManagedConfig.State.GENERATED, ManagedConfig.State.EDITED)
                .contains(service.config().state());
    }

    /** Returns the result for the user. */
    String run(boolean force, boolean yes) throws IOException, InterruptedException {
        if (services.isEmpty()) {
            return "there is nothing to reset on this machine";
        }
        for (Service service : services) {
            service.requireInstalled();
            requireOnlyState(service);
        }
        String units = services.stream().map(Service::unit).collect(Collectors.joining(", "));
        String warning =
                "This stops "
                        + units
                        + ", and deletes this machine's keys to the cluster and its generated configuration."
                        + (wipe && !points.isEmpty()
                                ? " It erases the devices at " + points + "."
                                : " All data stays.");
        if (force) {
            machine.confirmById(
                    warning
                            + " Nothing is checked: guests may stop, and a cluster that loses the keys of most of its nodes needs a rekey.",
                    clusterId().map(UUID::toString).orElse("reset"));
        } else {
            requireUnneeded();
            if (!yes) {
                machine.confirm(warning, "reset");
                // The answer may have taken hours.
                requireUnneeded();
            }
            if (services.contains(node)) {
                stopNodeIfSpare();
            }
        }
        for (Service service : services) {
            host.run("systemctl", "disable", "--now", service.unit());
        }
        for (Service service : services) {
            remove(service);
        }
        host.run("systemctl", "daemon-reload");
        machine.tell(
                "If the cluster still lists this machine, see 'mirach node remove' and 'mirach gateway rm'. To bring a node back, see 'mirach node invite --replace'.");
        return "reset " + units;
    }

    private void requireOnlyState(Service service) throws IOException {
        Path state = service.stateDir();
        if (PrivateFiles.read(service.config().file())
                .orElse("")
                .matches("(?s).*" + Pattern.quote(state + "/") + "[\\w.].*")) {
            throw notOnlyState(service.config().file() + " names a path below " + state);
        }
        // The configuration need not list each data dir, and may reach it through a link.
        if (holdsDataDir(state)) {
            throw notOnlyState("there is a data directory in " + state);
        }
    }

    private static boolean holdsDataDir(Path directory) throws IOException {
        if (!Files.isDirectory(directory, LinkOption.NOFOLLOW_LINKS)) {
            return false;
        }
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
            boolean found = DiskOwner.ofDirectory(directory).isPresent();
            for (Path entry : entries) {
                found = found || holdsDataDir(entry);
            }
            return found;
        }
    }

    private static MirachException notOnlyState(String what) {
        return new MirachException(ErrorCode.CONFLICT, what + ", which a reset deletes")
                .withRemedy("move that data or key elsewhere first");
    }

    private Optional<UUID> clusterId() {
        return Stream.concat(
                        points.stream()
                                .flatMap(dir -> DiskOwner.ofDirectory(dir).stream())
                                .map(DiskOwner::clusterId),
                        services.stream().flatMap(Reset::trustedCluster))
                .findFirst();
    }

    private static Stream<UUID> trustedCluster(Service service) {
        try {
            return Keyring.open(service.stateDir()).trust().map(Trust::clusterId).stream();
        } catch (MirachException damaged) {
            return Stream.empty();
        }
    }

    private void requireUnneeded() throws IOException, InterruptedException {
        Service gateway = new Service(machine, "gateway");
        if (services.contains(gateway) && gateway.isRunning()) {
            GatewayClients.requireNone(host, GatewayConfigFile.read(gateway.config().file()));
        }
        if (services.contains(node)) {
            if (wipe) {
                departure().requireRemoved();
            } else {
                departure().requireSpare();
            }
        }
    }

    private Departure departure() throws IOException, InterruptedException {
        Optional<NodeConfig> config =
                isConfigured(node) || node.config().isKept(node.hasJoined() || node.isRunning())
                        ? Optional.of(NodeConfigFile.read(node.config().file()))
                        : Optional.empty();
        return Departure.of(node, config, points);
    }

    private void stopNodeIfSpare() throws IOException, InterruptedException {
        Departure departure = departure();
        boolean ran = node.isRunning();
        node.stop();
        try {
            departure.requireSpareOnceDown(machine.progress());
        } catch (MirachException needed) {
            if (ran) {
                node.start();
            }
            throw needed;
        }
    }

    /** The state-dir goes first: without a key, a repeated reset need not ask the cluster. */
    private void remove(Service service) throws IOException, InterruptedException {
        host.run("rm", "-rf", "--one-file-system", "--", service.stateDir().toString());
        if (service.equals(node)) {
            releaseDisks();
        }
        ManagedConfig config = service.config();
        if (config.state() == ManagedConfig.State.EDITED) {
            machine.tell(
                    "kept "
                            + config.file()
                            + ", which was edited, and the other files that it names");
            return;
        }
        if (service.equals(node)) {
            devices.removeDropIn();
        } else if (service.kind().equals("backup")) {
            delete(
                    host.file("/etc/systemd/system/" + service.unit() + ".service.d"),
                    "*-" + "[0-9a-f]".repeat(8) + ".conf");
            deleteStoreAccess(config);
            machine.tell("kept the backup keys in /etc/mirach/keys");
        }
        if (config.state() == ManagedConfig.State.GENERATED) {
            Files.delete(config.file());
        }
    }

    /** A generated configuration names only copies that backup setup has made. */
    private static void deleteStoreAccess(ManagedConfig config) throws IOException {
        if (config.state() == ManagedConfig.State.GENERATED) {
            for (String key : List.of("credentials-file", "proxy-file", "ca")) {
                for (String file : config.settings().findValuesAsText(key)) {
                    Files.deleteIfExists(Path.of(file));
                }
            }
        }
    }

    private void releaseDisks() throws IOException, InterruptedException {
        for (Path point : points) {
            if (wipe) {
                machine.tell(
                        devices.erase(point)
                                .map(device -> "erased " + device)
                                .orElse(
                                        "warning: the disk of "
                                                + point
                                                + " was not mounted, so it is not erased"));
            } else {
                devices.release(point);
                machine.tell("unmounted " + point + ", and took it out of /etc/fstab");
            }
        }
        if (wipe) {
            machine.tell("data directories that you have made or mounted yourself are not erased");
        }
    }

    private static void delete(Path directory, String glob) throws IOException {
        if (Files.isDirectory(directory)) {
            try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, glob)) {
                for (Path file : files) {
                    Files.delete(file);
                }
            }
        }
    }
}
