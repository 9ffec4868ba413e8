package io.mirach.cli.host;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.HostClient;
import io.mirach.admin.HostOrderRequest;
import io.mirach.admin.HostOrderView;
import io.mirach.admin.VolumeAdminCalls;
import io.mirach.admin.VolumeView;
import io.mirach.cli.HostPaths;
import io.mirach.cli.Progress;
import io.mirach.cli.TimeSpan;
import io.mirach.host.HostIdentity;
import io.mirach.host.Machine;
import io.mirach.host.NvmeHost;
import io.mirach.host.StoredSecrets;
import io.mirach.model.Attachment;
import io.mirach.model.HostSecrets;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** {@code mirach map}. */
@Command(
        name = "map",
        description = {
            "Map a volume or snapshot to a block device on this host by NVMe/TCP.",
            "The command needs root, and prints the device's path in /dev. By"
                    + " default, this host gets exclusive access. Run the command again to"
                    + " add missing paths. See docs/nvme.md."
        },
        footer = {
            "",
            "Examples:",
            "  mirach map db",
            "  mirach map db --persistent",
            "  mirach map db@monday                 a snapshot, always read-only",
            "  mirach map db --gateway host7 --gateway host8 --unencrypted",
            "  mkfs.ext4 \"$(mirach map db)\""
        })
final class MapCommand extends HostDiskCommand {
    enum Output {
        TABLE,
        JSON
    }

    /** What {@code -o json} prints. */
    record Mapped(
            String volume,
            String device,
            boolean persistent,
            boolean authenticated,
            String host,
            String subsystem,
            UUID namespace,
            List<MappedPath> paths) {}

    /**
     * @param failure why it is not connected; empty if it is
     */
    record MappedPath(String gateway, String nvmeUri, Optional<String> failure) {}

    @Option(
            names = {"-g", "--gateway"},
            paramLabel = "NAME",
            description =
                    "The gateway to connect to. Give two for multipath; the first is"
                            + " active until it fails. Default: those of the existing mapping,"
                            + " else this host's gateway.")
    List<String> gateways = new ArrayList<>();

    @Option(
            names = "--read-only",
            description = "Allow only reads. Several readers can use the volume concurrently.")
    boolean readOnly;

    @Option(
            names = "--shared",
            description = "Allow writes alongside other shared writers, for cluster file systems.")
    boolean shared;

    @Option(
            names = "--force",
            description =
                    "Take the volume over immediately. Conflicting users are fenced: the"
                            + " cluster rejects their further reads and writes.")
    boolean force;

    @Option(
            names = "--migrate",
            description =
                    "Map for a live migration from the host that has the volume, if any. The first write here fences that host.")
    boolean migrate;

    @Option(
            names = "--address",
            paramLabel = "IP",
            description =
                    "This host's address as a remote gateway sees it. Can be given"
                            + " several times, for a path in each network. Default: the source"
                            + " address of the route to the gateway.")
    List<String> addresses = new ArrayList<>();

    @Option(
            names = "--persistent",
            description = "Map the volume again after each reboot, until 'mirach unmap'.")
    boolean persistent;

    @Option(
            names = "--no-authentication",
            description =
                    "Do not use DH-HMAC-CHAP, for a host that also boots a kernel without it.")
    boolean noAuthentication;

    @Option(
            names = "--unencrypted",
            description =
                    "Allow a path to a gateway on another host. Its traffic is not encrypted.")
    boolean unencrypted;

    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            description =
                    "How long to wait for the gateway, and then for the device. A plain"
                            + " number means seconds. Default: ${DEFAULT-VALUE}.")
    String timeout = "60s";

    @Option(
            names = {"-o", "--output"},
            paramLabel = "FORMAT",
            description =
                    "The output format: table or json. Default: table, which prints only the path.")
    Output output = Output.TABLE;

    MapCommand(Machine machine) {
        super(machine);
    }

    private Attachment.Mode mode() {
        if (readOnly && shared) {
            throw new ParameterException(
                    spec.commandLine(), "--read-only and --shared exclude each other");
        }
        if (migrate && (readOnly || shared || force || snapshot().isPresent())) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--migrate goes with none of --read-only, --shared, --force and a snapshot");
        }
        if (shared && snapshot().isPresent()) {
            throw new ParameterException(
                    spec.commandLine(), "a snapshot is read-only: leave out --shared");
        }
        return readOnly || snapshot().isPresent()
                ? Attachment.Mode.READ_ONLY
                : shared ? Attachment.Mode.SHARED : Attachment.Mode.READ_WRITE;
    }

    private Duration limit() {
        return TimeSpan.parseSeconds("--timeout", timeout);
    }

    private HostOrderRequest request(String host, List<String> at, List<String> from) {
        try {
            return new HostOrderRequest(
                    host, at, mode(), from, force, Optional.empty(), Optional.empty());
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), e.getMessage(), e);
        }
    }

    private AdminCall call(String volume, HostOrderRequest request) {
        return migrate
                ? VolumeAdminCalls.migrateHost(volume, request)
                : VolumeAdminCalls.orderHost(volume, request);
    }

    private HostOrderView order(AdminClient client, String volume, HostOrderRequest request) {
        HostClient hosts = new HostClient(client);
        return migrate
                ? hosts.migrate(volume, request, limit())
                : hosts.order(volume, request, limit());
    }

    /** An order of another mode is replaced, and gets another subsystem. */
    private boolean stays(HostOrderView order) {
        return order.mode() == mode() || (migrate && order.mode() == Attachment.Mode.SHARED);
    }

    @Override
    List<AdminCall> volumeRequests() {
        limit();
        return List.of(
                call(
                        checkedName(),
                        request(HostIdentity.proposed(machine).nqn(), gateways, addresses)));
    }

    private List<GatewayChoice> choose(AdminClient client, Optional<HostOrderView> before) {
        List<GatewayChoice> paths =
                GatewayChoice.of(
                        client,
                        gateways.isEmpty() && before.isPresent()
                                ? before.get().paths().stream()
                                        .map(HostOrderView.PathView::gateway)
                                        .toList()
                                : gateways);
        Optional<GatewayChoice> plain = newPlainPath(paths, before);
        if (plain.isPresent() && !unencrypted) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "traffic to gateway %s at %s would not be encrypted"
                                    .formatted(plain.get().gateway(), plain.get().address()))
                    .withRemedy(
                            "run a gateway on this host, with nvme://127.0.0.1:4420 under 'listen';"
                                    + " or, on a protected network, add --unencrypted");
        }
        return paths;
    }

    /** Only an order with addresses has had such paths, and the user has agreed to those. */
    private static Optional<GatewayChoice> newPlainPath(
            List<GatewayChoice> paths, Optional<HostOrderView> before) {
        List<String> agreed =
                before.filter(order -> !order.addresses().isEmpty()).stream()
                        .flatMap(order -> order.paths().stream())
                        .map(HostOrderView.PathView::gateway)
                        .toList();
        return paths.stream()
                .filter(path -> path.address().plain() && !agreed.contains(path.gateway()))
                .findFirst();
    }

    /** Those of the order stay: connections may come from them. */
    private List<String> ownAddresses(List<GatewayChoice> paths, Optional<HostOrderView> before) {
        if (!addresses.isEmpty() || paths.stream().noneMatch(path -> path.address().plain())) {
            return addresses;
        }
        return Stream.concat(
                        before.stream().flatMap(order -> order.addresses().stream()),
                        paths.stream().flatMap(path -> path.ownAddress().stream()))
                .distinct()
                .toList();
    }

    @Override
    protected List<AdminCall> changes(AdminClient client) {
        String host = HostIdentity.proposed(machine).nqn();
        MapSource source = source(client, host);
        Optional<HostOrderView> before = source.existing().flatMap(volume -> orderOf(volume, host));
        List<GatewayChoice> paths = choose(client, before);
        List<String> at = paths.stream().map(GatewayChoice::gateway).toList();
        return source.callsEndingWith(
                call(source.volume(), request(host, at, ownAddresses(paths, before))));
    }

    private String inTheWay(MapSource source) {
        return String.join(", ", source.existing().map(this::inTheWay).orElse(List.of()));
    }

    private List<String> inTheWay(VolumeView volume) {
        String host = HostIdentity.proposed(machine).nqn();
        return Stream.concat(
                        volume.hosts().stream()
                                .filter(
                                        order ->
                                                order.host().equals(host)
                                                        ? !stays(order)
                                                        : !order.mode().goesWith(mode()))
                                .map(order -> "host " + order.host()),
                        volume.attachments().stream()
                                .filter(a -> a.nqn().isEmpty() && a.expiresInMs() > 0)
                                .filter(a -> a.state() != Attachment.State.RELEASING)
                                .filter(a -> !a.mode().goesWith(mode()))
                                .map(a -> "gateway " + a.gateway()))
                .toList();
    }

    @Override
    protected String check(AdminClient client) {
        String host = HostIdentity.proposed(machine).nqn();
        MapSource source = source(client, host);
        Optional<HostOrderView> before = source.existing().flatMap(volume -> orderOf(volume, host));
        List<String> at = choose(client, before).stream().map(GatewayChoice::gateway).toList();
        String others = inTheWay(source);
        return "map volume %s by gateway %s%s%s"
                .formatted(
                        name,
                        String.join(" and ", at),
                        others.isEmpty()
                                ? ""
                                : (force ? ", taking it from " : ", beside ") + others,
                        source.existing()
                                .map(v -> HostPaths.clearing(v, mode(), force))
                                .orElse(""));
    }

    @Override
    void changeDisk(AdminClient client, PrintWriter out) throws InterruptedException {
        kernel.load();
        if (persistent) {
            kept.requireUnit();
        }
        HostIdentity host = HostIdentity.of(machine);
        // Wrong options are told before anything is created.
        mode();
        limit();
        MapSource source = source(client, host.nqn());
        leaves("repeat the command, or run 'mirach unmap " + name + "'");
        VolumeView volume = source.open();
        try {
            map(client, host, volume, out);
        } catch (MirachException | ParameterException failure) {
            source.undo(failure);
            throw failure;
        }
    }

    private void map(AdminClient client, HostIdentity host, VolumeView volume, PrintWriter out)
            throws InterruptedException {
        UUID cluster = clusterId(client);
        UUID namespace = namespace(cluster, volume);
        Optional<HostOrderView> before = orderOf(volume, host.nqn());
        List<GatewayChoice> paths = choose(client, before);
        if (paths.size() > 1 && !kernel.hasMultipath()) {
            throw new MirachException(
                            ErrorCode.INVALID_CONFIG, "this kernel has NVMe's multipath turned off")
                    .withRemedy("boot it with nvme_core.multipath=Y, or name one gateway");
        }
        HostOrderRequest request =
                request(
                        host.nqn(),
                        paths.stream().map(GatewayChoice::gateway).toList(),
                        ownAddresses(paths, before));
        if (before.isPresent()) {
            requireNoTwin(client, before.get());
            requireStayingPath(before.get(), paths);
        }
        Optional<String> staying = before.filter(this::stays).map(HostOrderView::subsystem);
        if (!kernel.subsystems(namespace).stream().allMatch(staying.orElse("")::equals)) {
            requireUnused(namespace, "the former disk of volume " + name);
        }
        SecretChoice choice =
                SecretChoice.of(
                        kernel,
                        before,
                        staying.isPresent(),
                        kept.has(namespace),
                        noAuthentication,
                        () -> StoredSecrets.of(machine, cluster, volume.labels().project(), host));
        if (choice.secrets().isEmpty()
                && !noAuthentication
                && newPlainPath(paths, before).isPresent()) {
            throw choice.refusalOverNetwork();
        }
        Optional<HostOrderView> made = Optional.empty();
        Mapped mapped;
        try {
            HostOrderView order = order(client, volume.name(), choice.addTo(request));
            made = Optional.of(order);
            List<GatewayChoice> all =
                    kernel.hasMultipath() ? GatewayChoice.inNetworksOf(order, paths) : paths;
            mapped = connect(host, order, all, cluster, choice.secrets());
        } catch (MirachException failure) {
            boolean refused =
                    made.isEmpty() && failure.code().handling() == ErrorCode.Handling.FAIL;
            // After a failure of unknown outcome, an order of another mode may still be the one.
            if (refused || staying.isPresent() || (made.isEmpty() && before.isPresent())) {
                throw failure;
            }
            throw undone(failure, client, host, volume.name(), made);
        }
        kept.startUnit(mapped.persistent());
        print(mapped, out);
    }

    /** A gateway that leaves the order refuses the host, and Linux may then remove its path. */
    private void requireStayingPath(HostOrderView before, List<GatewayChoice> paths) {
        List<String> next = paths.stream().map(GatewayChoice::gateway).toList();
        if (!before.paths().stream().allMatch(path -> next.contains(path.gateway()))
                && !hasAny(before.subsystem(), paths)
                && !kernel.users(before.namespace()).isEmpty()) {
            throw new MirachException(
                            ErrorCode.VOLUME_IN_USE,
                            "the disk of volume "
                                    + name
                                    + " is in use, and would lose all its paths")
                    .withRemedy(
                            "name a gateway that it has, and the new one; then the new one alone");
        }
    }

    private boolean hasAny(String subsystem, List<GatewayChoice> paths) {
        return paths.stream().anyMatch(p -> kernel.controller(subsystem, p.address()).isPresent());
    }

    private void disconnectOthers(String subsystem, List<GatewayChoice> paths) {
        kernel.controllers(subsystem).stream()
                .filter(old -> paths.stream().noneMatch(path -> old.leadsTo(path.address())))
                .forEach(kernel::disconnect);
    }

    private MirachException undone(
            MirachException failure,
            AdminClient client,
            HostIdentity host,
            String volume,
            Optional<HostOrderView> made) {
        try {
            made.map(HostOrderView::subsystem).ifPresent(kernel::disconnect);
            // Also if there is no order: it may be on its way.
            new HostClient(client).withdraw(volume, host.nqn());
        } catch (MirachException also) {
            return failure.withRemedy(
                    "the mapping may exist: retry the command, or run 'mirach unmap " + name + "'");
        }
        // The cluster's own remedy would say that the order stands.
        return made.isPresent()
                ? failure
                : failure.withRemedy(
                        "nothing is mapped; see 'mirach status' and 'mirach gateway ls'");
    }

    private Mapped connect(
            HostIdentity host,
            HostOrderView order,
            List<GatewayChoice> paths,
            UUID cluster,
            Optional<HostSecrets> secrets)
            throws InterruptedException {
        String subsystem = order.subsystem();
        UUID namespace = order.namespace();
        for (String former : kernel.subsystems(namespace)) {
            if (!former.equals(subsystem)) {
                requireUnused(namespace, "the former disk of volume " + name);
                kernel.disconnect(former);
            }
        }
        // Linux refuses a path with the controller id of another, but removes a disk with its last.
        if (hasAny(subsystem, paths) || kernel.users(namespace).isEmpty()) {
            disconnectOthers(subsystem, paths);
        }
        List<MappedPath> tried =
                paths.stream().map(path -> connect(host, subsystem, path, secrets)).toList();
        List<String> failures =
                tried.stream()
                        .filter(path -> path.failure().isPresent())
                        .map(
                                path ->
                                        "no path by gateway "
                                                + path.gateway()
                                                + ": "
                                                + path.failure().get())
                        .toList();
        if (failures.size() == paths.size()) {
            throw new MirachException(ErrorCode.UNREACHABLE, String.join("; ", failures))
                    .withRemedy(
                            "see 'mirach gateway ls', the gateway's log and dmesg; behind NAT, give"
                                    + " --address");
        }
        Progress progress = progress();
        failures.forEach(failure -> progress.tell("warning: " + failure));
        String device = awaitDevice(namespace, progress);
        kept.keep(
                cluster,
                name,
                namespace,
                paths.stream()
                        .map(p -> NvmeHost.options(host, subsystem, p.address(), secrets))
                        .toList(),
                persistent);
        disconnectOthers(subsystem, paths);
        return new Mapped(
                name,
                device,
                kept.isPersistent(namespace),
                order.authenticated(),
                host.nqn(),
                subsystem,
                namespace,
                tried);
    }

    private MappedPath connect(
            HostIdentity host,
            String subsystem,
            GatewayChoice path,
            Optional<HostSecrets> secrets) {
        Optional<String> failure = Optional.empty();
        try {
            kernel.connect(host, subsystem, path.address(), secrets);
            if (kernel.controller(subsystem, path.address()).filter(c -> c.live()).isEmpty()) {
                failure = Optional.of(path.address() + ": the kernel is trying to reconnect");
            }
        } catch (MirachException e) {
            failure = Optional.of(String.valueOf(e.getMessage()));
        }
        return new MappedPath(path.gateway(), path.address().toString(), failure);
    }

    private String awaitDevice(UUID namespace, Progress progress) throws InterruptedException {
        Optional<String> link =
                progress.watch(
                        () ->
                                kernel.disk(namespace)
                                        .flatMap(
                                                disk ->
                                                        kernel.hasUdev()
                                                                ? kernel.link(namespace, disk)
                                                                : Optional.of("/dev/" + disk)),
                        Optional::isPresent,
                        none -> "waiting for the disk",
                        limit());
        return link.or(() -> kernel.disk(namespace).map(disk -> "/dev/" + disk))
                .orElseThrow(
                        () ->
                                new MirachException(
                                                ErrorCode.TIMEOUT,
                                                "the kernel showed no disk within " + timeout)
                                        .withRemedy("see dmesg and 'mirach status'"));
    }

    private void print(Mapped mapped, PrintWriter out) {
        if (output == Output.TABLE) {
            out.println(mapped.device());
            return;
        }
        try {
            String json = Json.mapper().writerWithDefaultPrettyPrinter().writeValueAsString(mapped);
            json.lines().forEach(out::println);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("cannot write " + mapped, e);
        }
    }
}
