package io.mirach.cli.volume;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.ExportRequest;
import io.mirach.admin.ExportView;
import io.mirach.admin.VolumeAdminCalls;
import io.mirach.admin.VolumeView;
import io.mirach.cli.Progress;
import io.mirach.model.Attachment;
import io.mirach.model.Doubt;
import io.mirach.model.Pool;
import io.mirach.model.Volume;
import io.mirach.model.VolumeKey;
import io.mirach.model.VolumeOptions;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.function.Supplier;

/** The two steps of {@code volume create --attach}, which can resume after the first. */
record AttachedCreation(CreateVolumeRequest wanted, String gateway) {
    private static final Duration USAGE_LIMIT = Duration.ofSeconds(30);
    // Nodes cache a volume's usage for 5 s, and report the old figure while they count again.
    private static final Duration STAYS_EMPTY = Duration.ofSeconds(10);

    private ExportRequest export() {
        return new ExportRequest(
                Optional.of(gateway),
                Attachment.Mode.READ_WRITE,
                false,
                Optional.empty(),
                Optional.empty());
    }

    /** An export that exists stays as it is, since it may be restricted to some clients by now. */
    ExportView exportOf(VolumeView volume, AdminClient client) {
        return volume.exports().stream()
                .filter(export -> export.gateway().equals(gateway))
                .findFirst()
                .orElseGet(() -> client.export(wanted.name(), export()));
    }

    AdminCall attachCall() {
        return VolumeAdminCalls.export(wanted.name(), export());
    }

    /** The next step, for a dry run. */
    List<AdminCall> changes(AdminClient client) {
        return List.of(
                matching(client).filter(this::isResumable).isPresent()
                        ? attachCall()
                        : VolumeAdminCalls.create(wanted));
    }

    /** The volume that an earlier run has created, if there is one. */
    Optional<VolumeView> resumable(AdminClient client, Progress progress)
            throws InterruptedException {
        if (matching(client).isEmpty()) {
            return Optional.empty();
        }
        Supplier<VolumeView> look = () -> client.volume(wanted.name());
        Function<VolumeView, String> wording =
                volume -> "checking whether the existing volume is empty";
        progress.watch(look, volume -> volume.allocatedBytes().isPresent(), wording, USAGE_LIMIT);
        return Optional.of(
                        progress.watch(look, volume -> !isResumable(volume), wording, STAYS_EMPTY))
                .filter(this::isResumable);
    }

    /** A reused name must not hand one guest's data to another. */
    private boolean isResumable(VolumeView volume) {
        return volume.allocatedBytes().equals(OptionalLong.of(0))
                && volume.snapshots() == 0
                && volume.hosts().isEmpty()
                && (volume.attachments().isEmpty() || !volume.exports().isEmpty())
                && volume.exports().stream()
                        .allMatch(
                                export ->
                                        export.gateway().equals(gateway)
                                                && export.mode() == Attachment.Mode.READ_WRITE);
    }

    /** Checks the gateway first, so that a mistyped name leaves no volume behind. */
    private Optional<VolumeView> matching(AdminClient client) {
        if (client.gateways().stream().noneMatch(known -> known.name().equals(gateway))) {
            throw new MirachException(
                            ErrorCode.NO_SUCH_GATEWAY, "there is no gateway '" + gateway + "'")
                    .withRemedy(
                            "see 'mirach gateway ls'; a new gateway is listed after 'mirach join' on its host");
        }
        try {
            return Optional.of(client.volume(wanted.name())).filter(this::isAsWanted);
        } catch (MirachException e) {
            if (e.code() != ErrorCode.NO_SUCH_VOLUME) {
                throw e;
            }
            return Optional.empty();
        }
    }

    private boolean isAsWanted(VolumeView volume) {
        return volume.state() != Volume.State.DELETING
                && volume.parent().isEmpty()
                && volume.sizeBytes() == wanted.sizeBytes()
                && volume.extentBytes() == wanted.extentBytes()
                && volume.labels().equals(wanted.labels())
                && volume.pool().equals(wanted.pool().orElse(Pool.DEFAULT))
                && VolumeKey.replace(
                                Doubt.replace(volume.options(), Optional.empty()), Optional.empty())
                        .equals(VolumeOptions.DEFAULT.with(wanted.options()));
    }
}
