package io.mirach.ops.setup;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.mirach.admin.NodeSummary;
import io.mirach.admin.access.KnownNode;
import io.mirach.client.transport.NodeAddress;
import io.mirach.model.StorageNode;
import io.mirach.model.trust.Trust;
import io.mirach.ops.disk.DiskOwner;
import io.mirach.ops.disk.DiskPreparation;
import io.mirach.ops.disk.PreparedDevices;
import io.mirach.ops.doctor.Doctor;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.MirachException;
import io.mirach.server.node.config.NodeConfig;
import io.mirach.server.node.config.NodeConfigFile;
import io.mirach.server.node.dir.NodeDir;
import io.mirach.server.node.forming.NodeFormation;
import io.mirach.tls.JoinCode;
import io.mirach.tls.Keyring;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/** Prepares this machine's disks, and configures and starts its node. Blocks. */
final class NodeSetup {
    private static final int HTTP_PORT = 7480;
    private static final String CONFIRMATION = "format";

    private final Machine machine;
    private final NodeOptions options;
    private final Service service;
    private final boolean rekey;
    private Optional<DiskPreparation.KeySource> newClustersKey = Optional.empty();

    NodeSetup(Machine machine, NodeOptions options) {
        this(machine, options, /* rekey= */ false);
    }

    /**
     * @param rekey whether it takes a node's disks without a token, and no others
     */
    NodeSetup(Machine machine, NodeOptions options, boolean rekey) {
        this.rekey = rekey;
        this.machine = machine;
        this.options = options;
        this.service = new Service(machine, "node");
    }

    /** For the first node of a cluster whose disks are encrypted. */
    NodeSetup encrypting(DiskPreparation.KeySource key) {
        newClustersKey = Optional.of(key);
        return this;
    }

    /**
     * What a run changes.
     *
     * @param text of the new configuration; empty if the file is used as it is
     * @param dropped the data dirs that the node no longer has
     */
    record Plan(
            NodeConfig config, Optional<String> text, DiskPreparation disks, List<Path> dropped) {}

    /** Returns once the node answers at its admin socket. */
    RunningNode start(Optional<JoinCode> token) throws IOException, InterruptedException {
        service.requireInstalled();
        List<HttpEndpoint> contacts = token.map(JoinCode::endpoints).orElse(List.of());
        Plan plan = plan(contacts, token.isPresent() ? check(token.get()) : Optional.empty());
        Path file = service.config().file();
        if (plan.text().isEmpty()) {
            machine.tell("using " + file + " as it is");
        }
        prepare(plan.config(), plan.disks(), contacts);
        if (rekey) {
            // The node's zone and rack can be read only now that its disks are mounted.
            plan = plan(contacts, Optional.empty());
        }
        release(plan.dropped());
        if (plan.text().isPresent()) {
            service.write(file, plan.text().get());
        }
        service.start();
        RunningNode node = new RunningNode(service, plan.config());
        node.awaitAnswer();
        return node;
    }

    /**
     * Checks the options, the disks and the token against each other. Changes nothing.
     *
     * @param contacts those of the token; empty on a cluster's first node
     * @param invited empty unless there is an unused token
     */
    Plan plan(List<HttpEndpoint> contacts, Optional<Invited> invited)
            throws IOException, InterruptedException {
        ManagedConfig file = service.config();
        boolean generated = file.state() == ManagedConfig.State.GENERATED;
        boolean inUse = file.isKept(service.hasJoined());
        if (!inUse && options.disks.isEmpty()) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, "a node needs at least one disk")
                    .withRemedy(
                            "add --disk with an unused block device or an empty directory; 'lsblk -fp' lists the devices");
        }
        Optional<NodeConfig> earlier =
                inUse || generated
                        ? Optional.of(NodeConfigFile.read(file.file()))
                        : Optional.empty();
        DiskPreparation disks =
                DiskPreparation.check(
                        machine.host(),
                        options.disks,
                        options.wipe,
                        newClustersKey.or(() -> invited.flatMap(Invited::recoveryKey)));
        if (options.skipOverwrite) {
            disks.skipOverwrite();
        }
        List<Path> before = earlier.map(NodeConfig::dataDirs).orElse(List.of());
        List<Path> dataDirs = dataDirs(before, disks.dataDirs(), inUse);
        Keyring keyring =
                Keyring.open(
                        earlier.flatMap(config -> config.security().stateDir())
                                .orElse(service.stateDir()));
        List<DiskOwner> owners = requireOwnDisks(disks, before, dataDirs, invited, keyring);
        boolean founds = contacts.isEmpty() && !rekey && keyring.trust().isEmpty();
        if (founds && newClustersKey.isEmpty() && disks.hasEncryptedDevice()) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "this node's disks are encrypted, and those of the other nodes would not be")
                    .withRemedy("add --encrypt, with the directory of the recovery key");
        }
        // An interrupted run may have used the token under the name that it wrote.
        boolean resumes = !contacts.isEmpty() && invited.isEmpty() && options.name.isEmpty();
        String name = name(invited, earlier.filter(config -> inUse || resumes), owners);
        if (inUse && !(generated && mayChange(before, !contacts.isEmpty(), invited, keyring))) {
            requireMatching(earlier.orElseThrow(), disks.dataDirs());
            return new Plan(earlier.orElseThrow(), Optional.empty(), disks, List.of());
        }
        Optional<String> host =
                options.host()
                        .or(
                                () ->
                                        earlier.filter(old -> inUse)
                                                .map(old -> old.nativeAddress().host()));
        ObjectNode settings = inUse ? file.settings() : likeReplaced(invited, name, dataDirs);
        settings.setAll(
                settings(
                        name, dataDirs, host.isPresent() ? host.get() : OwnAddress.find(contacts)));
        NodeConfig config = ManagedConfig.parse(settings, NodeConfigFile::read);
        OwnAddress.requireReachable(config.nativeAddress().host());
        return new Plan(
                config,
                Optional.of(ManagedConfig.text(settings)),
                disks,
                before.stream().filter(dir -> !dataDirs.contains(dir)).toList());
    }

    /**
     * No disk is formatted for a token that does not work. Empty if an earlier run may have used
     * the token; joining will tell.
     */
    private Optional<Invited> check(JoinCode token) throws IOException {
        try {
            return Optional.of(new Invited(Tokens.check(token)));
        } catch (MirachException e) {
            // A kept configuration is not changed, so any refusal can wait for the join.
            if (service.config().isKept(service.hasJoined())
                    ? e.code().handling() == ErrorCode.Handling.FAIL
                    : e.code() == ErrorCode.UNAUTHENTICATED
                            && service.config().state() == ManagedConfig.State.GENERATED) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /**
     * New disks take the places of those that are lost or were never used. Those with data stay.
     *
     * @param inUse whether the list stays as it is unless a disk is new
     */
    private static List<Path> dataDirs(List<Path> before, List<Path> given, boolean inUse) {
        if (inUse && before.containsAll(given)) {
            return before;
        }
        return Stream.concat(
                        before.stream().filter(dir -> given.contains(dir) || hasData(dir)),
                        given.stream())
                .distinct()
                .toList();
    }

    private static boolean hasData(Path dataDir) {
        return NodeDir.idAt(dataDir).isPresent();
    }

    /** Returns the owners of all the node's disks that have data. */
    private List<DiskOwner> requireOwnDisks(
            DiskPreparation disks,
            List<Path> before,
            List<Path> dataDirs,
            Optional<Invited> invited,
            Keyring keyring) {
        List<DiskOwner> owners = new ArrayList<>(disks.owners());
        dataDirs.stream()
                .filter(dir -> !disks.dataDirs().contains(dir))
                .forEach(dir -> DiskOwner.ofDirectory(dir).ifPresent(owners::add));
        DiskOwner.requireOneNode(owners);
        if (invited.isPresent()) {
            List<DiskOwner> added = new ArrayList<>(disks.owners());
            before.forEach(
                    dir ->
                            NodeDir.idAt(dir)
                                    .ifPresent(
                                            id -> added.removeIf(disk -> disk.dirId().equals(id))));
            invited.get()
                    .requireFit(
                            keyring, owners, added, disks.owners().size() < options.disks.size());
            int known = invited.get().member().map(node -> node.dataDirs().size()).orElse(0);
            if (known > dataDirs.size()) {
                machine.tell(
                        "warning: the cluster knows %d disks of this node, and it gets only %d"
                                .formatted(known, dataDirs.size()));
            }
            return owners;
        }
        if (rekey) {
            if (disks.owners().size() < options.disks.size()) {
                throw new MirachException(
                                ErrorCode.CONFLICT,
                                "--rekey takes only disks that hold a node's data")
                        .withRemedy(
                                "leave out the others, and add them later with 'mirach disk add'");
            }
            return owners;
        }
        for (DiskOwner disk : disks.owners()) {
            if (!keyring.trust().map(Trust::clusterId).equals(Optional.of(disk.clusterId()))) {
                throw new MirachException(
                                ErrorCode.CONFLICT,
                                disk.described()
                                        + ", and this machine has no key or unused token of that cluster")
                        .withRemedy(
                                "to bring that node back, run 'mirach node invite "
                                        + disk.node()
                                        + " --replace' on another node, and give its token to 'mirach join'. If most nodes have lost their keys, use 'mirach setup --rekey'. If you are sure that nobody needs the data, add --wipe for a device, or empty a directory");
            }
        }
        return owners;
    }

    /** Whether a machine that has joined may get another configuration. */
    private boolean mayChange(
            List<Path> before, boolean joins, Optional<Invited> invited, Keyring keyring)
            throws IOException {
        UUID clusterId = keyring.trust().orElseThrow().clusterId();
        if (invited.filter(offer -> offer.replacesStoppedNodeOf(clusterId)).isPresent()) {
            return true;
        }
        // Otherwise only until it is a member. A disk that is not mounted may show that it is one.
        for (Path dir : before) {
            if (hasData(dir) || machine.host().unmountedAbove(dir).isPresent()) {
                return false;
            }
        }
        return joins || Files.exists(service.stateDir().resolve(NodeFormation.FOUNDING_FILE));
    }

    /**
     * @param fixed the configuration, if the cluster may know the node by its name there
     */
    private String name(
            Optional<Invited> invited, Optional<NodeConfig> fixed, List<DiskOwner> owners) {
        Optional<String> given =
                invited.flatMap(Invited::name)
                        .or(() -> owners.stream().map(DiskOwner::node).findFirst());
        if (fixed.isPresent()) {
            requireSame("name", options.name, fixed.get().name());
            if (!given.orElse(fixed.get().name()).equals(fixed.get().name())) {
                throw new MirachException(
                                ErrorCode.CONFLICT,
                                "this machine is node '%s', and the token or disk is for node '%s'"
                                        .formatted(fixed.get().name(), given.orElseThrow()))
                        .withRemedy("to give it another name, first run 'mirach reset node'");
            }
            return fixed.get().name();
        }
        if (given.isPresent() && options.name.isPresent() && !given.equals(options.name)) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "the token or disk is for node '" + given.get() + "'")
                    .withRemedy("leave out --name");
        }
        return given.or(() -> options.name).orElseGet(Machine::hostName);
    }

    /** A reinstalled node stays in its failure domains, unless options say otherwise. */
    private static ObjectNode likeReplaced(
            Optional<Invited> invited, String name, List<Path> dataDirs) {
        ObjectNode settings = ManagedConfig.newSettings().putNull("name");
        Optional<KnownNode> old = invited.flatMap(Invited::member);
        Optional<StorageNode> kept =
                dataDirs.stream()
                        .flatMap(dir -> DiskOwner.keptMap(dir).stream())
                        .findFirst()
                        .map(image -> image.nodes().get(name));
        old.map(KnownNode::zone)
                .or(() -> kept.map(StorageNode::zone))
                .filter(zone -> !zone.isEmpty())
                .ifPresent(zone -> settings.put("zone", zone));
        old.map(KnownNode::rack)
                .or(() -> kept.map(StorageNode::rack))
                .filter(rack -> !rack.isEmpty())
                .ifPresent(rack -> settings.put("rack", rack));
        return settings;
    }

    private void release(List<Path> dropped) throws IOException, InterruptedException {
        for (Path dir : dropped) {
            service.stop();
            if (new PreparedDevices(machine.host()).release(dir)) {
                machine.tell("took " + dir + " out of /etc/fstab");
            }
        }
    }

    ObjectNode settings(String name, List<Path> dataDirs, String host) {
        if (!NetUtil.isValidIpV6Address(host) && !host.matches("[A-Za-z0-9][A-Za-z0-9._-]*")) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT,
                    "--address takes an IP address or a DNS name without a port, not '"
                            + host
                            + "'");
        }
        ObjectNode settings = ManagedConfig.newSettings().put("name", name);
        ArrayNode dirs = settings.putArray("data-dirs");
        dataDirs.forEach(dir -> dirs.add(dir.toString()));
        settings.put("http-address", new NodeAddress(host, HTTP_PORT).toString())
                .put("native-address", new NodeAddress(host, HTTP_PORT + 1).toString())
                .put("raft-address", new NodeAddress(host, HTTP_PORT + 2).toString())
                .put("state-dir", service.stateDir().toString());
        options.zone.ifPresent(zone -> settings.put("zone", zone));
        options.rack.ifPresent(rack -> settings.put("rack", rack));
        settings.putObject("labels")
                .put(NodeSummary.START_COMMAND_LABEL, "systemctl start " + service.unit());
        return settings;
    }

    /** An option that contradicts a kept file is refused, rather than ignored. */
    void requireMatching(NodeConfig config, List<Path> dataDirs) {
        Path file = service.config().file();
        if (config.security().stateDir().isEmpty()) {
            throw new MirachException(
                            ErrorCode.INVALID_CONFIG,
                            file + " has no state-dir, so the node could not authenticate anybody")
                    .withRemedy("add the line 'state-dir: " + service.stateDir() + "'");
        }
        requireSame("name", options.name, config.name());
        requireSame("address", options.host(), config.nativeAddress().host());
        requireSame("zone", options.zone, config.zone());
        requireSame("rack", options.rack, config.rack());
        for (Path dir : dataDirs) {
            if (!config.dataDirs().contains(dir)) {
                throw new MirachException(
                                ErrorCode.CONFLICT,
                                file + " was edited or is in use, and its data-dirs lack " + dir)
                        .withRemedy(
                                "leave out --disk to use the file as it is. To add a disk, use 'mirach disk add'. To replace lost disks, stop the node, and join with a token from 'mirach node invite NAME --replace'; an edited file must list the new directory");
            }
        }
    }

    private void requireSame(String what, Optional<String> wanted, String present) {
        if (!wanted.orElse(present).equals(present)) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            service.config().file()
                                    + " was edited or is in use, and has the "
                                    + what
                                    + " '"
                                    + present
                                    + "'")
                    .withRemedy(
                            "leave out that option to use the file as it is; to start over, run 'mirach reset node'");
        }
    }

    private void prepare(NodeConfig config, DiskPreparation disks, List<HttpEndpoint> contacts)
            throws InterruptedException {
        List<NodeAddress> ports =
                new ArrayList<>(List.of(config.httpAddress(), config.nativeAddress()));
        for (int disk = 0; disk < config.dataDirs().size(); disk++) {
            ports.add(NodeAddress.parse(config.raftAddressOf(disk)));
        }
        machine.tell(
                "checking this machine for node "
                        + config.name()
                        + " at "
                        + config.nativeAddress().host());
        Doctor.beforeNode(ports, contacts).requireNoError(machine.err());
        disks.prepare(warning -> confirm(warning, disks), machine.err());
        Doctor.ofDataDirs(config.dataDirs()).requireNoError(machine.err());
    }

    private void confirm(String warning, DiskPreparation disks) {
        if (disks.erasedClusters().isPresent()) {
            machine.confirmById(warning, disks.erasedClusters().get());
        } else if (!options.yes) {
            machine.confirm(warning, CONFIRMATION);
        }
    }
}
