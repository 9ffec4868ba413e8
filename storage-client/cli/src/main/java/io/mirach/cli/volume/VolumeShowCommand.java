package io.mirach.cli.volume;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.AttachmentView;
import io.mirach.admin.EncryptionView;
import io.mirach.admin.ExportView;
import io.mirach.admin.HostOrderView;
import io.mirach.admin.ReservationsView;
import io.mirach.admin.Routes;
import io.mirach.admin.VolumeView;
import io.mirach.admin.move.MoveClient;
import io.mirach.admin.move.VolumeMoveView;
import io.mirach.cli.ByteSize;
import io.mirach.cli.HostPaths;
import io.mirach.cli.ReadCommand;
import io.mirach.cli.RetentionCommand;
import io.mirach.cli.Wording;
import io.mirach.model.Doubt;
import io.mirach.model.Pool;
import io.mirach.model.SnapshotSchedule;
import io.mirach.model.VolumeKey;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code mirach volume show}. */
@Command(
        name = "show",
        description = "Show a volume's details.",
        footer = {"", "Example:", "  mirach volume show vm1"})
final class VolumeShowCommand extends ReadCommand<VolumeShowCommand.Shown> {
    /**
     * @param encryption empty if the volume cannot be read now
     * @param move empty unless it is known to move to another pool
     */
    record Shown(
            @JsonUnwrapped VolumeView volume,
            Optional<EncryptionView> encryption,
            Optional<VolumeMoveView> move) {}

    @Parameters(paramLabel = "VOLUME", description = "The volume's name.")
    String name;

    @Override
    protected AdminCall request() {
        return AdminCall.get(Routes.path(Routes.VOLUME, VolumeCommands.checkedName(name)));
    }

    @Override
    protected Shown fetch(AdminClient client) {
        VolumeView volume = client.volume(VolumeCommands.checkedName(name));
        return new Shown(
                volume,
                ifKnown(() -> client.encryption(name)),
                ifKnown(() -> new MoveClient(client).status(name))
                        .filter(move -> move.state() != VolumeMoveView.State.DONE));
    }

    private static <T> Optional<T> ifKnown(Supplier<T> question) {
        try {
            return Optional.of(question.get());
        } catch (MirachException unknown) {
            // The rest is needed most while the cluster has trouble.
            return Optional.empty();
        }
    }

    private static String wording(EncryptionView.Luks luks) {
        return "LUKS"
                + luks.version()
                + (luks.inQcow2() ? " in qcow2" : "")
                + ", "
                + luks.cipher()
                        .map(
                                cipher ->
                                        cipher.contains("cipher_null")
                                                ? cipher + " (PLAIN TEXT)"
                                                : cipher)
                        .orElse("cipher not known")
                + luks.uuid().map(uuid -> ", UUID " + uuid).orElse("");
    }

    @Override
    protected void print(Shown shown, PrintWriter out) {
        VolumeView v = shown.volume();
        out.println("name              " + v.name());
        out.println("id                " + v.id());
        out.println("state             " + v.state());
        if (!v.pool().equals(Pool.DEFAULT)) {
            out.println("pool              " + v.pool());
        }
        shown.move()
                .ifPresent(
                        move ->
                                out.println(
                                        "move              " + VolumeMoveCommand.wording(move)));
        out.println(
                "size              "
                        + ByteSize.format(v.sizeBytes())
                        + " ("
                        + v.sizeBytes()
                        + " bytes)"
                        + v.resizingToBytes()
                                .map(to -> ", becoming " + ByteSize.format(to))
                                .orElse(""));
        out.println(
                "stored            "
                        + (v.allocatedBytes().isPresent()
                                ? VolumeCommands.stored(v) + ", in each replica"
                                : "not known at the moment; see 'mirach status'"));
        out.println(
                "encryption        "
                        + VolumeKey.of(shown.volume().options())
                                .map(key -> "AES-256-XTS, under " + key.masterKey())
                                .or(
                                        () ->
                                                shown.encryption()
                                                        .map(
                                                                found ->
                                                                        found.luks()
                                                                                .map(
                                                                                        VolumeShowCommand
                                                                                                ::wording)
                                                                                .orElse(
                                                                                        "no LUKS header")))
                                .orElse("not known at the moment; see 'mirach status'"));
        Doubt.of(v.options())
                .ifPresent(
                        doubt -> {
                            out.println(
                                    "in doubt          it "
                                            + doubt.cause().finding()
                                            + doubt.writer()
                                                    .map(
                                                            writer ->
                                                                    "; only "
                                                                            + writer
                                                                            + " may write")
                                                    .orElse("; it takes no writes"));
                            out.println("                  " + doubt.remedy(v.name()));
                        });
        out.println("extent size       " + ByteSize.format(v.extentBytes()));
        out.println("created           " + Wording.moment(v.createdAtMs()));
        OptionFlags.worded(v.options(), 18).ifPresent(out::println);
        out.println("limits            " + Wording.of(v.limits()));
        out.println("snapshots         " + v.snapshots());
        v.parent()
                .ifPresent(
                        parent ->
                                out.println(
                                        "clone of          "
                                                + parent
                                                + (parent.flattening()
                                                        ? ", being made independent"
                                                        : "")));
        out.println("schedule          " + SnapshotScheduleCommand.wording(v.schedule()));
        RetentionCommand.graceLines(v.schedule().flatMap(SnapshotSchedule::grace))
                .forEach(line -> out.println("grace period      " + line));
        out.println("project           " + v.labels().project());
        if (!v.labels().tags().isEmpty()) {
            out.println("tags              " + LabelOptions.wording(v.labels()));
        }
        out.println(
                "placement groups  "
                        + v.placementGroups().stream()
                                .map(pg -> "pg" + pg)
                                .collect(Collectors.joining(" ")));
        for (ExportView e : v.exports()) {
            out.println(
                    "exported by       gateway " + e.gateway() + " (" + Wording.of(e.mode()) + ")");
        }
        if (v.attachments().isEmpty()) {
            out.println("attachment        none");
        }
        for (AttachmentView a : v.attachments()) {
            out.println(
                    "attachment        "
                            + a.state()
                            + " at gateway "
                            + a.gateway()
                            + a.nqn().map(host -> " for host " + host).orElse("")
                            + " ("
                            + Wording.of(a.mode())
                            + ", epoch "
                            + a.epoch()
                            + ", since "
                            + Wording.moment(a.grantedAtMs())
                            + ")");
            a.nbdUris().forEach(uri -> out.println("nbd               " + uri));
        }
        v.hosts().forEach(order -> print(order, out));
        v.reservations().ifPresent(reservations -> print(reservations, out));
    }

    private static void print(ReservationsView reservations, PrintWriter out) {
        String type = reservations.type().map(Enum::name).orElse("none");
        out.println("reservation       " + type.toLowerCase(Locale.ROOT).replace('_', ' '));
        for (ReservationsView.RegistrantView each : reservations.registrants()) {
            out.printf(
                    "  %-16s%s (key %s)%n",
                    each.holds() ? "holder" : "registrant", each.host(), each.key());
        }
    }

    private static void print(HostOrderView order, PrintWriter out) {
        out.println(
                "host              "
                        + order.host()
                        + " ("
                        + Wording.of(order.mode())
                        + (order.addresses().isEmpty()
                                ? ""
                                : ", from " + String.join(" ", order.addresses()))
                        + ")");
        out.println("  subsystem       " + order.subsystem());
        out.println("  disk            /dev/disk/by-id/nvme-uuid." + order.namespace());
        if (order.authenticated()) {
            out.println("  authentication  DH-HMAC-CHAP");
        }
        for (HostOrderView.PathView path : order.paths()) {
            out.println(
                    "  path            gateway "
                            + path.gateway()
                            + (path.nvmeUris().isEmpty()
                                    ? ""
                                    : " at " + String.join(" ", path.nvmeUris()))
                            + ": "
                            + HostPaths.state(path)
                            + (path.state().isEmpty()
                                    ? ""
                                    : path.connected() ? ", connected" : ", not connected"));
        }
    }
}
