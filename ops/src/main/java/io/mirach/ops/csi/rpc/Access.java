package io.mirach.ops.csi.rpc;

import io.grpc.Status;
import io.mirach.model.Attachment;
import io.mirach.ops.csi.wire.VolumeCapability;
import java.util.List;
import java.util.Optional;

/**
 * A volume capability: how a volume is to be used.
 *
 * @param fileSystem empty for a raw block device, and for whichever the volume has
 */
public record Access(
        boolean block, VolumeCapability.Mode mode, String fileSystem, List<String> mountFlags) {
    public static final String EXT4 = "ext4";
    public static final String XFS = "xfs";

    /** Fails with an IllegalArgumentException if a part is missing. */
    public static Access of(VolumeCapability capability) {
        VolumeCapability.Mode mode = capability.getAccessMode().getMode();
        if (!(capability.hasBlock() || capability.hasMount())
                || mode == VolumeCapability.Mode.UNKNOWN) {
            throw new IllegalArgumentException(
                    "a volume capability with access type and access mode is missing");
        }
        return new Access(
                capability.hasBlock(),
                mode,
                capability.getMount().getFsType(),
                capability.getMount().getMountFlagsList());
    }

    /** The same for a list, which must not be empty. */
    public static List<Access> of(List<VolumeCapability> capabilities) {
        if (capabilities.isEmpty()) {
            throw new IllegalArgumentException("volume_capabilities are missing");
        }
        return capabilities.stream().map(Access::of).toList();
    }

    /** Why the driver does not offer it; empty if it does. */
    public Optional<String> objection() {
        if (!List.of("", EXT4, XFS).contains(fileSystem)) {
            return Optional.of("the file system must be ext4 or xfs, not '" + fileSystem + "'");
        }
        if (mode == VolumeCapability.Mode.MULTI_NODE_SINGLE_WRITER
                || mode == VolumeCapability.Mode.UNRECOGNIZED) {
            return Optional.of("the access mode " + mode.name() + " is not offered");
        }
        if (mode == VolumeCapability.Mode.MULTI_NODE_MULTI_WRITER && !block) {
            return Optional.of(
                    "several nodes would destroy a file system: ReadWriteMany needs volumeMode Block");
        }
        return Optional.empty();
    }

    /** Returns this, or fails with that status and the objection. */
    public Access offered(Status otherwise) {
        if (objection().isPresent()) {
            throw Rpc.failure(otherwise, objection().get());
        }
        return this;
    }

    public Attachment.Mode orderMode() {
        return switch (mode) {
            case MULTI_NODE_MULTI_WRITER -> Attachment.Mode.SHARED;
            case MULTI_NODE_READER_ONLY -> Attachment.Mode.READ_ONLY;
            default -> Attachment.Mode.READ_WRITE;
        };
    }

    public boolean readsOnly() {
        return mode == VolumeCapability.Mode.SINGLE_NODE_READER_ONLY
                || mode == VolumeCapability.Mode.MULTI_NODE_READER_ONLY
                || mountFlags.stream().anyMatch(flags -> ("," + flags + ",").contains(",ro,"));
    }

    /** Whether a node may publish it at several paths at once. */
    public boolean hasManyUsers() {
        return mode == VolumeCapability.Mode.SINGLE_NODE_MULTI_WRITER
                || orderMode() != Attachment.Mode.READ_WRITE;
    }
}
