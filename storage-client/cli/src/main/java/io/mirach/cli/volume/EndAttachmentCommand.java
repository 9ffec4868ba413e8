package io.mirach.cli.volume;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.AttachmentView;
import io.mirach.admin.DetachRequest;
import io.mirach.admin.ExportView;
import io.mirach.admin.HostOrderView;
import io.mirach.admin.VolumeAdminCalls;
import io.mirach.admin.VolumeView;
import io.mirach.cli.ChangeCommand;
import io.mirach.cli.TimeSpan;
import io.mirach.model.Attachment;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Ends a volume's attachment at one gateway. Host orders stay. */
abstract class EndAttachmentCommand extends ChangeCommand {
    @Parameters(paramLabel = "VOLUME", description = "The volume's name.")
    String name;

    @Option(
            names = {"-g", "--gateway"},
            paramLabel = "NAME",
            description = "The gateway's name. Optional if the volume is attached to only one.")
    Optional<String> gateway = Optional.empty();

    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            defaultValue = "60s",
            description =
                    "How long to wait; a plain number means seconds. Default: ${DEFAULT-VALUE}.")
    String timeout;

    /** Whether to do without the gateway's consent. */
    abstract boolean forced();

    @Override
    protected List<AdminCall> requests() {
        VolumeCommands.checkedName(name);
        limit();
        AdminCall endAttachment =
                VolumeAdminCalls.detach(name, new DetachRequest(forced(), gateway));
        List<AdminCall> calls = new ArrayList<>();
        calls.add(VolumeAdminCalls.removeExport(name, gateway));
        if (forced()) {
            calls.add(endAttachment);
        }
        return calls;
    }

    private Duration limit() {
        return TimeSpan.parseSeconds("--timeout", timeout);
    }

    /**
     * Whether another gateway has the volume to itself, as after a live migration from the named
     * one. An unknown name may be misspelt.
     */
    private boolean hasLeft(AdminClient client, VolumeView volume) {
        return gateway.isPresent()
                && volume.attachmentAt(gateway.get()).isEmpty()
                && !isOrdered(volume, gateway.get())
                && volume.attachments().stream()
                        .anyMatch(a -> a.nqn().isEmpty() && a.mode() == Attachment.Mode.READ_WRITE)
                && client.gateways().stream().anyMatch(each -> each.name().equals(gateway.get()));
    }

    private String absence() {
        return "volume " + name + " is not attached at gateway " + gateway.orElseThrow();
    }

    /** Where the volume is to leave; fails if there is nothing to detach, or not there. */
    private String holder(VolumeView volume) {
        List<String> holders =
                Stream.concat(
                                volume.attachments().stream()
                                        .filter(a -> a.nqn().isEmpty())
                                        .map(AttachmentView::gateway),
                                volume.exports().stream().map(ExportView::gateway))
                        .distinct()
                        .toList();
        if (gateway.map(named -> !holders.contains(named)).orElse(holders.isEmpty())) {
            refuseForHosts(volume, holders.isEmpty());
        }
        if (holders.isEmpty()) {
            throw new MirachException(
                    ErrorCode.NOT_ATTACHED, "volume " + name + " is not attached");
        }
        String at = String.join(", ", holders);
        if (gateway.isPresent() && !holders.contains(gateway.get())) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "volume "
                                    + name
                                    + " is held by gateway "
                                    + at
                                    + ", not "
                                    + gateway.get())
                    .withRemedy("mirach detach " + name + " --gateway " + holders.get(0));
        }
        if (gateway.isEmpty() && holders.size() > 1) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "volume " + name + " is at " + holders.size() + " gateways: " + at)
                    .withRemedy("choose one with --gateway NAME");
        }
        return gateway.orElse(holders.get(0));
    }

    /** To take it from one gateway would fence nobody: the host would go on. */
    private void refuseForHosts(VolumeView volume, boolean atAnyGateway) {
        List<HostOrderView> meant =
                volume.hosts().stream()
                        .filter(
                                order ->
                                        atAnyGateway
                                                || order.paths().stream()
                                                        .anyMatch(
                                                                path ->
                                                                        gateway.equals(
                                                                                Optional.of(
                                                                                        path
                                                                                                .gateway()))))
                        .toList();
        if (!meant.isEmpty()) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            MappedHosts.finding(meant)
                                    + "; taking it from a gateway fences no host")
                    .withRemedy(MappedHosts.remedy(meant.get(0)));
        }
    }

    private static boolean isOrdered(VolumeView volume, String at) {
        return volume.exports().stream().map(ExportView::gateway).anyMatch(at::equals);
    }

    private boolean needsDetach(VolumeView volume, String from) {
        return volume.attachmentAt(from).isPresent() && (forced() || !isOrdered(volume, from));
    }

    @Override
    protected List<AdminCall> changes(AdminClient client) {
        VolumeView volume = client.volume(name);
        if (hasLeft(client, volume)) {
            return List.of();
        }
        String from = holder(volume);
        List<AdminCall> calls = new ArrayList<>();
        if (isOrdered(volume, from)) {
            calls.add(VolumeAdminCalls.removeExport(name, Optional.of(from)));
        }
        if (needsDetach(volume, from)) {
            calls.add(
                    VolumeAdminCalls.detach(name, new DetachRequest(forced(), Optional.of(from))));
        }
        return calls;
    }

    @Override
    protected String check(AdminClient client) {
        VolumeView volume = client.volume(VolumeCommands.checkedName(name));
        if (hasLeft(client, volume)) {
            return "find that " + absence();
        }
        return "detach volume "
                + name
                + " from gateway "
                + holder(volume)
                + (forced() ? ", which is fenced if it lives" : "")
                + (volume.hosts().isEmpty() ? "" : "; its hosts keep it");
    }

    @Override
    protected void change(AdminClient client, PrintWriter out) throws InterruptedException {
        Duration limit = limit();
        VolumeView volume = client.volume(VolumeCommands.checkedName(name));
        if (hasLeft(client, volume)) {
            out.println(absence());
            return;
        }
        String from = holder(volume);
        if (isOrdered(volume, from)) {
            client.removeExport(name, Optional.of(from));
        }
        if (needsDetach(volume, from)) {
            endAttachment(client, from);
        }
        Optional<AttachmentView> seen =
                progress()
                        .watch(
                                () -> client.volume(name).attachmentAt(from),
                                Optional::isEmpty,
                                EndAttachmentCommand::wording,
                                limit);
        if (seen.isPresent()) {
            throw new MirachException(
                            ErrorCode.TIMEOUT,
                            "gateway "
                                    + from
                                    + " did not give volume "
                                    + name
                                    + " back within "
                                    + limit.toSeconds()
                                    + " s")
                    .withRemedy(
                            "disconnect its NBD clients, or take it with 'mirach detach "
                                    + name
                                    + " --gateway "
                                    + from
                                    + " --force'");
        }
        out.println("volume " + name + " is detached from gateway " + from);
        if (!volume.hosts().isEmpty()) {
            progress()
                    .tell(
                            MappedHosts.finding(volume.hosts())
                                    + "; to end that, "
                                    + MappedHosts.remedy(volume.hosts().get(0)));
        }
    }

    private void endAttachment(AdminClient client, String from) {
        try {
            client.detach(name, new DetachRequest(forced(), Optional.of(from)));
        } catch (MirachException e) {
            // It gave it back by itself meanwhile: withdrawing the order may end a migration.
            if (e.code() != ErrorCode.NOT_ATTACHED) {
                throw e;
            }
        }
    }

    private static String wording(Optional<AttachmentView> attachment) {
        return "waiting for gateway "
                + attachment.orElseThrow().gateway()
                + " to give it back ("
                + attachment.orElseThrow().state()
                + ")";
    }
}
