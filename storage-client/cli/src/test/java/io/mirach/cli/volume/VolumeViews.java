package io.mirach.cli.volume;

import io.mirach.admin.AttachmentView;
import io.mirach.admin.ExportView;
import io.mirach.admin.VolumeView;
import io.mirach.model.Attachment;
import io.mirach.model.IoLimits;
import io.mirach.model.Pool;
import io.mirach.model.Volume;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOptions;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** What a node tells of the volume vm1: free, or held by gateways. */
public final class VolumeViews {
    static final List<String> URIS = List.of("nbd://h:10809/vm1", "nbd+unix:///vm1?socket=/s");

    static final ExportView EXPORT = new ExportView("vm1", "gw", Attachment.Mode.READ_WRITE, URIS);

    private VolumeViews() {}

    static VolumeView volume(
            Volume.State state, List<AttachmentView> attachments, List<ExportView> exports) {
        return new VolumeView(
                1,
                "vm1",
                10L << 30,
                4 << 20,
                OptionalLong.of(3L << 20),
                state,
                1_795_000_000_000L,
                VolumeOptions.DEFAULT,
                List.of(1, 2, 3),
                attachments,
                exports,
                0,
                IoLimits.NONE,
                Optional.empty(),
                VolumeLabels.NONE,
                Optional.empty(),
                Optional.empty(),
                List.of(),
                Pool.DEFAULT,
                Optional.empty(),
                Optional.empty());
    }

    public static VolumeView free() {
        return volume(Volume.State.AVAILABLE, List.of(), List.of());
    }

    static VolumeView held(String gateway, Attachment.State state) {
        return held(attachment(gateway, Attachment.Mode.READ_WRITE, state));
    }

    static VolumeView held(AttachmentView... attachments) {
        return volume(Volume.State.AVAILABLE, List.of(attachments), List.of(EXPORT));
    }

    static AttachmentView attachment(String gateway, Attachment.Mode mode, Attachment.State state) {
        return new AttachmentView(
                "vm1",
                5,
                mode,
                gateway,
                "h",
                state,
                0,
                0,
                30_000,
                "",
                Optional.empty(),
                URIS,
                Optional.empty());
    }
}
