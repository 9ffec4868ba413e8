package io.mirach.cli.volume;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.AttachmentView;
import io.mirach.admin.ExportRequest;
import io.mirach.admin.ExportView;
import io.mirach.admin.GatewayView;
import io.mirach.admin.HostOrderView;
import io.mirach.admin.VolumeAdminCalls;
import io.mirach.admin.VolumeView;
import io.mirach.admin.doubt.DoubtCalls;
import io.mirach.admin.key.MasterKeyClient;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.HostPaths;
import io.mirach.cli.Progress;
import io.mirach.cli.TimeSpan;
import io.mirach.config.HostName;
import io.mirach.model.Attachment;
import io.mirach.model.Audience;
import io.mirach.model.NbdUri;
import io.mirach.model.VolumeKey;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/** {@code mirach attach}. */
@Command(
        name = "attach",
        description = {
            "Attach a volume to a gateway and print its NBD URIs.",
            "The command waits until the export is ready. By default the"
                    + " attachment is exclusive, and fails with VOLUME_IN_USE while another"
                    + " gateway has the volume. Read-only and shared attachments can"
                    + " coexist. An attachment whose lease has expired (see 'mirach"
                    + " attachment ls') does not block a new one."
        },
        footer = {
            "",
            "Examples:",
            "  mirach attach vm1",
            "  mirach attach vm1 --owner libvirt-qemu",
            "  mirach attach vm1 --to host7",
            "  mirach attach vm1 --gateway host7 --read-only",
            "  mirach attach cluster-disk --gateway host7 --shared",
            "  mirach attach vm1 --gateway host8 --migrate",
            "  mirach attach vm1 --gateway host8 --force",
            "  qemu-system-x86_64 -drive \"file=$(mirach attach vm1 | head -1),format=raw\" ..."
        })
public final class AttachCommand extends ChangeCommand {

    // Only a meta leader of 0.6.0 ends a migration by time. It accepts no more than this.
    private static final long WINDOW_MS = 3_600_000;

    @Parameters(paramLabel = "VOLUME", description = "The volume's name.")
    String name;

    @Option(
            names = {"-g", "--gateway"},
            paramLabel = "NAME",
            description = "The gateway's name. Optional if only one gateway is up.")
    Optional<String> gateway = Optional.empty();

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
            names = "--repair",
            description =
                    "Allow writes to a volume that is in doubt after a recovery, as for fsck. Only this gateway may write, until you detach the volume.")
    boolean repair;

    @Option(
            names = "--migrate",
            description =
                    "Attach for a live migration. The first write through this gateway fences the source. Until then"
                            + " the source keeps access, however long the migration takes. If it fails, detach this gateway.")
    boolean migrate;

    @Option(
            names = "--owner",
            paramLabel = "USER",
            description =
                    "Export the volume on its own Unix socket, only to this user of the"
                            + " gateway's host.")
    Optional<String> owner = Optional.empty();

    @Option(
            names = "--to",
            paramLabel = "CLIENT",
            description =
                    "Export the volume over TCP with TLS, only to this client; see"
                            + " 'mirach gateway client-cert'.")
    List<String> clients = List.of();

    // Accepted from older scripts, and ignored.
    @Option(names = "--window", paramLabel = "TIME", hidden = true)
    Optional<String> window = Optional.empty();

    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            defaultValue = "60s",
            description =
                    "How long to wait; a plain number means seconds. Default: ${DEFAULT-VALUE}.")
    String timeout;

    private ExportRequest body() {
        if (readOnly && shared || migrate && (readOnly || shared || force)) {
            throw new ParameterException(
                    spec.commandLine(),
                    migrate
                            ? "--migrate goes with none of --read-only, --shared and --force"
                            : "--read-only and --shared exclude each other");
        }
        return new ExportRequest(
                gateway,
                mode(),
                force,
                migrate ? Optional.of(WINDOW_MS) : Optional.empty(),
                audience());
    }

    private Optional<Audience> audience() {
        try {
            return owner.isEmpty() && clients.isEmpty()
                    ? Optional.empty()
                    : Optional.of(new Audience(owner, clients));
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), e.getMessage(), e);
        }
    }

    private Attachment.Mode mode() {
        return readOnly
                ? Attachment.Mode.READ_ONLY
                : shared ? Attachment.Mode.SHARED : Attachment.Mode.READ_WRITE;
    }

    private Duration limit() {
        return TimeSpan.parseSeconds("--timeout", timeout);
    }

    @Override
    protected List<AdminCall> requests() {
        limit();
        return List.of(request());
    }

    private AdminCall request() {
        String volume = VolumeCommands.checkedName(name);
        return repair ? DoubtCalls.repair(volume, body()) : VolumeAdminCalls.export(volume, body());
    }

    private List<HostOrderView> hostsInTheWay(VolumeView volume) {
        return volume.hosts().stream().filter(order -> !order.mode().goesWith(mode())).toList();
    }

    private List<String> inTheWay(VolumeView volume, String chosen) {
        return volume.attachments().stream()
                .filter(a -> a.nqn().isEmpty())
                .filter(a -> a.state() != Attachment.State.RELEASING)
                .filter(
                        a ->
                                a.gateway().equals(chosen)
                                        ? a.mode() != mode()
                                        : !a.mode().goesWith(mode()))
                .filter(a -> a.expiresInMs() > 0)
                .map(AttachmentView::gateway)
                .toList();
    }

    @Override
    protected String check(AdminClient client) {
        VolumeView volume = client.volume(name);
        String chosen = gateway.orElseGet(() -> likelyGateways(client.gateways()));
        List<HostOrderView> hosts = hostsInTheWay(volume);
        List<String> inTheWay = inTheWay(volume, chosen);
        String also =
                inTheWay.isEmpty()
                        ? ""
                        : (migrate ? ", beside gateway " : ", taking it from gateway ")
                                + String.join(", ", inTheWay);
        return "attach volume "
                + name
                + " at gateway "
                + chosen
                + also
                + hosts.stream()
                        .map(order -> ", fencing host " + order.host())
                        .collect(Collectors.joining())
                + HostPaths.clearing(volume, mode(), force);
    }

    /** Several if only the cluster knows which of them may serve the volume's project. */
    private static String likelyGateways(List<GatewayView> all) {
        List<GatewayView> up = all.stream().filter(g -> g.state() == GatewayView.State.UP).toList();
        return (up.isEmpty() ? all : up)
                .stream().map(GatewayView::name).collect(Collectors.joining(" or "));
    }

    @Override
    protected void change(AdminClient client, PrintWriter out) throws InterruptedException {
        awaitServed(
                client,
                name,
                client.calls().one(request(), ExportView.class),
                limit(),
                progress(),
                out);
    }

    /** Waits until the gateway serves the volume, and prints its URIs. */
    static void awaitServed(
            AdminClient client,
            String name,
            ExportView export,
            Duration limit,
            Progress progress,
            PrintWriter out)
            throws InterruptedException {

        VolumeView volume =
                progress.watch(
                        () -> client.volume(name),
                        v -> isServed(v, export),
                        v -> wording(v, export),
                        limit);
        if (!isServed(volume, export)) {
            MirachException late =
                    timedOut(
                            "gateway " + export.gateway() + " did not attach volume " + name,
                            limit);
            throw VolumeKey.of(volume.options())
                    .map(key -> withKeyProblem(late, client, key))
                    .orElse(late);
        }
        progress.tell("volume " + name + " is attached at gateway " + export.gateway());
        Optional<AttachmentView> attachment = volume.attachmentAt(export.gateway());
        List<String> uris =
                attachment
                        .map(AttachmentView::nbdUris)
                        .filter(u -> !u.isEmpty())
                        .orElse(export.nbdUris());
        boolean elsewhere =
                attachment
                        .map(AttachmentView::host)
                        .filter(host -> !host.equals(HostName.find().orElse(host)))
                        .isPresent();
        // Scripts take the first: it has to work where they run.
        uris.stream()
                .sorted(Comparator.comparing(uri -> elsewhere && NbdUri.isUnix(uri)))
                .forEach(out::println);
        if (elsewhere && uris.stream().allMatch(NbdUri::isUnix)) {
            progress.tell(
                    "only clients on host "
                            + attachment.get().host()
                            + " reach it there: the gateway listens on no tcp:// address, or needs --to");
        }
    }

    private static boolean isServed(VolumeView volume, ExportView export) {
        return volume.attachmentAt(export.gateway())
                .filter(a -> a.state() == Attachment.State.LIVE)
                .filter(a -> a.mode() == export.mode())
                .isPresent();
    }

    private static String wording(VolumeView volume, ExportView export) {
        Optional<AttachmentView> own = volume.attachmentAt(export.gateway());
        if (own.isPresent()) {
            return "waiting for every placement group to admit epoch " + own.get().epoch();
        }
        return volume.attachments().stream()
                .filter(a -> !a.mode().goesWith(export.mode()) && a.migration().isEmpty())
                .findFirst()
                .map(
                        a ->
                                a.nqn()
                                        .map(
                                                host ->
                                                        "waiting for every placement group to fence host "
                                                                + host)
                                        .orElse(
                                                "waiting for gateway "
                                                        + a.gateway()
                                                        + " to give it back"))
                .orElse("waiting for gateway " + export.gateway() + " to attach " + volume.name());
    }

    private static MirachException withKeyProblem(
            MirachException late, AdminClient client, VolumeKey key) {
        Optional<String> problem;
        try {
            problem =
                    new MasterKeyClient(client)
                            .all().stream()
                                    .filter(master -> master.name().equals(key.masterKey()))
                                    .flatMap(master -> master.problem().stream())
                                    .findFirst()
                                    .map(why -> "; it waits for the volume's key: " + why);
        } catch (MirachException e) {
            // A project's users may not see master keys.
            problem =
                    Optional.of("; it may wait for the key service, since the volume is encrypted");
        }
        return new MirachException(late.code(), late.getMessage() + problem.orElse(""))
                .withRemedy(late.remedy());
    }
}
