package io.mirach.ops.doctor;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.mirach.admin.AdminClient;
import io.mirach.admin.ClusterView;
import io.mirach.client.transport.NodeAddress;
import io.mirach.config.ConfigText;
import io.mirach.gateway.GatewayConfig;
import io.mirach.gateway.GatewayConfigFile;
import io.mirach.model.ClusterImage;
import io.mirach.nbd.NbdAddress;
import io.mirach.ops.disk.DiskOwner;
import io.mirach.ops.doctor.Finding.Check;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.MirachException;
import io.mirach.server.node.config.NodeConfig;
import io.mirach.server.node.config.NodeConfigFile;
import io.mirach.server.store.StoreConfig;
import io.mirach.tls.Credentials;
import io.mirach.tls.Keyring;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A node or gateway that is configured on this machine. */
sealed interface Service {
    Path file();

    /** The directories and files with secrets or blocks. */
    List<Path> privatePaths();

    /** Checks all but the network to other machines. */
    List<Finding> check();

    /** The nodes that it must reach. Adds a finding if it cannot name them all. */
    List<Peer> peers(List<Finding> findings);

    /** The file's name without its ending, which also names the systemd unit and the log. */
    default String name() {
        return String.valueOf(file().getFileName()).replaceFirst("\\.ya?ml$", "");
    }

    /** The content of the file, without its comments. */
    default JsonNode written() {
        try {
            return new YAMLMapper().readTree(ConfigText.read(file()));
        } catch (JsonProcessingException changed) {
            throw new MirachException(
                    ErrorCode.INVALID_CONFIG, file() + " is no longer valid", changed);
        }
    }

    /** Fails with INVALID_CONFIG. */
    static Service read(Path file) {
        return Pattern.compile("(?m)^[^#\n]*\\b(data-dirs|raft-address)\\W*:")
                        .matcher(ConfigText.read(file))
                        .find()
                ? new Node(file, NodeConfigFile.read(file))
                : new Gateway(file, GatewayConfigFile.read(file));
    }

    record Node(Path file, NodeConfig config) implements Service {
        @Override
        public List<Path> privatePaths() {
            return Stream.concat(config.dataDirs().stream(), config.security().stateDir().stream())
                    .toList();
        }

        @Override
        public List<Finding> check() {
            int dirs = config.dataDirs().size();
            long cacheBytes = config.store().readCacheBytes();
            List<NodeAddress> listen =
                    new ArrayList<>(List.of(config.httpAddress(), config.nativeAddress()));
            IntStream.range(0, dirs)
                    .mapToObj(config::raftAddressOf)
                    .map(NodeAddress::parse)
                    .forEach(listen::add);
            List<Finding> findings =
                    new ArrayList<>(
                            Limits.of("mirach-" + name(), Programs::systemd)
                                    .checkNode(
                                            dirs,
                                            cacheBytes == StoreConfig.AUTOMATIC ? 0 : cacheBytes));
            boolean runs = OwnPorts.nodeRuns(config.httpAddress());
            findings.addAll(
                    new AsyncIo(
                                    config.eventLoops().threads(),
                                    dirs,
                                    config.chunks().readerThreads())
                            .check(AsyncIo.SETTINGS, runs));
            findings.addAll(OwnPorts.check(listen, runs));
            findings.addAll(DiskChecks.checkIfMounted(Doctor.HOST, config.dataDirs()));
            findings.addAll(KeyChecks.check(Doctor.HOST, config.dataDirs()));
            // The service's user must have no access to a bare mount point.
            List<Path> mounted =
                    config.dataDirs().stream()
                            .filter(dir -> DiskChecks.unmountedAbove(Doctor.HOST, dir).isEmpty())
                            .toList();
            findings.addAll(
                    UnitChecks.of(file, Programs::systemd)
                            .check(runs, config.security().stateDir(), mounted));
            return findings;
        }

        /** Reads the node's copy of the map, since a broken network may have cost the quorum. */
        @Override
        public List<Peer> peers(List<Finding> findings) {
            Optional<ClusterImage> map =
                    Probes.each(
                                    config.dataDirs(),
                                    dir ->
                                            Probes.bounded(
                                                            () -> DiskOwner.keptMap(dir),
                                                            Optional.<ClusterImage>empty())
                                                    .join())
                            .stream()
                            .flatMap(Optional::stream)
                            .max(Comparator.comparingLong(ClusterImage::version));
            if (map.isPresent()) {
                return map.get().nodes().values().stream().map(Peer::of).toList();
            }
            findings.add(
                    Check.CONFIGURATION.warn(
                            file,
                            "no data directory has a readable cluster map, so the other nodes are unknown",
                            "run the command as root once the cluster has formed, or name nodes with --peer"));
            return Peer.ofContacts(config.endpoints(), true);
        }

        AdminClient client() {
            return config.security()
                    .adminSocket()
                    .map(AdminClient::ofSocket)
                    .orElseGet(
                            () ->
                                    new AdminClient(
                                            HttpEndpoint.parseList(
                                                    config.httpAddress().toString())));
        }
    }

    record Gateway(Path file, GatewayConfig config) implements Service {
        @Override
        public List<Path> privatePaths() {
            JsonNode backups = written().path("backups");
            Stream<Path> secrets =
                    Stream.of("keys", "credentials-file", "token-file")
                            .flatMap(key -> backups.findValuesAsText(key).stream())
                            .map(Path::of);
            return Stream.concat(Stream.of(config.stateDir()), secrets).toList();
        }

        @Override
        public List<Finding> check() {
            List<NodeAddress> listen = new ArrayList<>();
            for (NbdAddress address : config.listen()) {
                if (address instanceof NbdAddress.Tcp tcp) {
                    listen.add(new NodeAddress(tcp.host(), tcp.port()));
                }
            }
            config.listenNvme()
                    .forEach(
                            nvme ->
                                    listen.add(
                                            new NodeAddress(
                                                    nvme.ip().getHostAddress(), nvme.port())));
            config.httpAddress().ifPresent(listen::add);
            List<Finding> findings =
                    new ArrayList<>(
                            Limits.of("mirach-" + name(), Programs::systemd).checkGateway());
            // A user who cannot see the gateway's lock would take its own ports for a conflict.
            if (Files.isExecutable(config.stateDir()) || Files.notExists(config.stateDir())) {
                boolean runs = OwnPorts.gatewayRuns(config.stateDir());
                findings.addAll(OwnPorts.check(listen, runs));
                findings.addAll(
                        UnitChecks.of(file, Programs::systemd)
                                .check(runs, Optional.of(config.stateDir()), List.of()));
            }
            return findings;
        }

        @Override
        public List<Peer> peers(List<Finding> findings) {
            try {
                ClusterView cluster =
                        new AdminClient(
                                        config.endpoints(),
                                        Credentials.ofMachine(Keyring.open(config.stateDir())))
                                .cluster();
                if (cluster.initialised()) {
                    return cluster.nodes().stream().map(Peer::of).toList();
                }
            } catch (MirachException failure) {
                findings.add(
                        Check.CONFIGURATION.warn(
                                file,
                                "the cluster did not list its nodes, so only the endpoints are checked: "
                                        + failure.getMessage(),
                                "run the command as root, and check that the gateway has joined and the nodes run"));
            }
            return Peer.ofContacts(config.endpoints(), false);
        }
    }
}
