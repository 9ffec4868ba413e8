package io.mirach.protocol.cluster;

import io.mirach.model.Attachment;
import org.jspecify.annotations.NullMarked;

/** How the cluster knows the attachments of {@code volume export}, which copy one instant. */
@NullMarked
public final class ImageCopies {
    /** What imports and exports give as their host. */
    public static final String HOST = "mirach-transfer";

    private ImageCopies() {}

    public static boolean isExport(Attachment attachment) {
        return !attachment.mode().writes() && attachment.host().equals(HOST);
    }
}
