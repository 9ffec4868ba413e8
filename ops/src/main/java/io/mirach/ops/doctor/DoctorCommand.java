package io.mirach.ops.doctor;

import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.mirach.admin.AdminClient;
import io.mirach.cli.ClusterChoice;
import io.mirach.cli.MirachCommand;
import io.mirach.client.transport.NodeAddress;
import io.mirach.command.ExitCode;
import io.mirach.ops.doctor.Finding.Check;
import io.mirach.ops.doctor.Finding.Severity;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code mirach doctor}. */
@SuppressWarnings("NullAway.Init") // picocli sets the fields
@Command(
        name = "doctor",
        description = {
            "Check this machine's services, network, clock, disks and limits.",
            "Run it as root on each node and gateway. Without --bundle, it exits with 6 if a check reports an error. See docs/troubleshooting.md."
        },
        sortOptions = false,
        footer = {
            "",
            "Examples:",
            "  mirach doctor",
            "  mirach doctor --disk /dev/nvme1n1 --peer 10.0.0.1",
            "  mirach doctor --bundle"
        })
final class DoctorCommand implements Callable<Integer> {
    private static final Path CONFIG_DIR = Path.of("/etc/mirach");

    enum Output {
        TABLE,
        JSON,
        YAML
    }

    @Spec CommandSpec spec;

    @Option(
            names = {"-c", "--config"},
            paramLabel = "FILE",
            description =
                    "The configuration of a node or gateway; repeatable. Default, without --disk and --peer: those in /etc/mirach, else those of the dev cluster.")
    List<Path> configs = new ArrayList<>();

    @Option(
            names = "--disk",
            paramLabel = "DISK",
            description = "Check this block device or directory as a node's disk; repeatable.")
    List<Path> disks = new ArrayList<>();

    @Option(
            names = "--peer",
            paramLabel = "HOST[:PORT]",
            split = ",",
            description =
                    "Check ports, MTU and clock against the running node with this HTTP address. The default port is 7480.")
    List<String> peers = new ArrayList<>();

    @Option(
            names = {"-o", "--output"},
            paramLabel = "FORMAT",
            description = "table, json or yaml; default: table.")
    Output output = Output.TABLE;

    @Option(
            names = "--bundle",
            paramLabel = "FILE",
            arity = "0..1",
            fallbackValue = ".",
            description =
                    "Also write logs, configuration and status to a ZIP archive, without secrets or volume data. Default: a new file in the current directory.")
    Optional<Path> bundle = Optional.empty();

    @Option(
            names = "--log",
            paramLabel = "FILE",
            description = "Add this log file to the bundle; repeatable.")
    List<Path> logs = new ArrayList<>();

    @Option(
            names = "--endpoint",
            paramLabel = "NODES",
            description =
                    "Where the bundle gets the cluster's status. Default: this machine's node, else as for other commands.")
    Optional<String> endpoint = Optional.empty();

    @Override
    public Integer call() throws IOException {
        if (bundle.isEmpty() && (!logs.isEmpty() || endpoint.isPresent())) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "--log and --endpoint apply only to a bundle")
                    .withRemedy("add --bundle; or, to check the network to a node, use --peer");
        }
        List<HttpEndpoint> contacts =
                peers.stream()
                        .map(
                                peer ->
                                        HttpEndpoint.parse(
                                                peer.contains(":") && !peer.endsWith("]")
                                                        ? peer
                                                        : peer + ":" + Peer.HTTP_PORT))
                        .toList();
        List<Finding> findings = new ArrayList<>();
        List<Service> services = services(findings);
        if (bundle.isEmpty()) {
            Report report = check(services, contacts, findings);
            print(report);
            return (report.health() == Severity.ERROR ? ExitCode.UNHEALTHY : ExitCode.OK).number();
        }
        Bundle archive = new Bundle(bundle.get(), services, logs);
        Report report = check(services, contacts, findings);
        Path written = archive.write(report, () -> client(services), Programs::run);
        print(report);
        PrintWriter note =
                output == Output.TABLE ? spec.commandLine().getOut() : spec.commandLine().getErr();
        note.println("Wrote the support bundle " + written);
        note.flush();
        return ExitCode.OK.number();
    }

    private List<Service> services(List<Finding> findings) {
        List<Path> files = configs;
        if (configs.isEmpty() && disks.isEmpty() && peers.isEmpty()) {
            files = configsIn(CONFIG_DIR);
            if (files.isEmpty()) {
                files = configsIn(MirachCommand.contextOf(spec).devFolder());
            }
        }
        List<Service> services = new ArrayList<>();
        for (Path file : files) {
            try {
                services.add(Service.read(file));
                findings.add(Check.CONFIGURATION.ok(file, "the file is valid"));
            } catch (MirachException invalid) {
                findings.add(
                        Check.CONFIGURATION.error(
                                file,
                                String.valueOf(invalid.getMessage()).replace(file + ": ", ""),
                                "check the path, the permissions and the content; see docs/configuration.md"));
            }
        }
        if (files.isEmpty()) {
            findings.addAll(
                    Limits.of("mirach-node", Programs::systemd)
                            .checkNode(Math.max(1, disks.size()), 0));
            findings.addAll(
                    AsyncIo.ofDefaults(Math.max(1, disks.size())).check(AsyncIo.SETTINGS, false));
            if (disks.isEmpty() && peers.isEmpty()) {
                findings.add(
                        Check.CONFIGURATION.warn(
                                CONFIG_DIR,
                                "no node or gateway is configured, so disks and network were not checked",
                                "name what to check with --config, --disk or --peer"));
            }
        }
        return services;
    }

    private static List<Path> configsIn(Path dir) {
        try (Stream<Path> files = Files.list(dir)) {
            return files.filter(
                            file ->
                                    String.valueOf(file.getFileName())
                                            .matches("(node|gateway|backup)[\\w-]*\\.yaml"))
                    .filter(file -> !isExample(file))
                    .sorted()
                    .toList();
        } catch (NoSuchFileException none) {
            return List.of();
        } catch (IOException failure) {
            throw new MirachException(ErrorCode.INVALID_CONFIG, "cannot list " + dir, failure)
                    .withRemedy("run the command as root");
        }
    }

    /** The packages install examples, whose addresses may belong to somebody else's machines. */
    private static boolean isExample(Path file) {
        try {
            return Files.mismatch(
                            file,
                            Path.of(
                                    System.getProperty("mirach.home", "/opt/mirach"),
                                    "conf",
                                    file.getFileName() + ".example"))
                    < 0;
        } catch (IOException noExample) {
            return false;
        }
    }

    private Report check(
            List<Service> services, List<HttpEndpoint> contacts, List<Finding> findings) {
        List<Peer> all = new ArrayList<>(Peer.ofContacts(contacts, true));
        for (Service service : services) {
            findings.addAll(service.check());
            all.addAll(service.peers(findings));
        }
        // Each node is probed once, with all that any service knows about it.
        Map<NodeAddress, Peer> nodes = new LinkedHashMap<>();
        for (Peer peer : all) {
            nodes.merge(
                    peer.http(),
                    peer,
                    BinaryOperator.maxBy(
                            Comparator.comparing(Peer::member)
                                    .thenComparing(known -> known.dataPorts().size())));
        }
        findings.addAll(DiskChecks.checkDisks(Doctor.HOST, disks));
        findings.addAll(PeerChecks.check(List.copyOf(nodes.values())));
        findings.addAll(Doctor.timeSync(Programs::systemd));
        return Report.of(findings);
    }

    private AdminClient client(List<Service> services) {
        for (Service service : services) {
            if (endpoint.isEmpty() && service instanceof Service.Node node) {
                return node.client();
            }
        }
        return new ClusterChoice(MirachCommand.contextOf(spec), endpoint).client();
    }

    private void print(Report report) throws IOException {
        PrintWriter out = spec.commandLine().getOut();
        switch (output) {
            case TABLE -> report.print(out);
            case JSON ->
                    Json.mapper()
                            .valueToTree(report)
                            .toPrettyString()
                            .lines()
                            .forEach(out::println);
            case YAML -> new YAMLMapper().writeValueAsString(report).lines().forEach(out::println);
        }
        out.flush();
    }
}
