package io.mirach.server.store.format;

import io.mirach.model.LayerId;
import io.mirach.model.VolumeId;
import io.netty.buffer.ByteBuf;
import java.util.Objects;
import java.util.Optional;

/**
 * A layer of the layer table.
 *
 * <pre>
 * u8  format: 1, or 2 if there is work
 * u64 volume
 * u64 parent layer, 0 for none
 * u8  flags: bit 0: sealed
 * {@link LayerWork}, in format 2
 * </pre>
 *
 * @param volume whose layer it is; a parent may be another volume's
 * @param parent the next older layer of the chain
 * @param sealed whether it takes no more writes
 * @param work what is under way with its blocks
 */
public record LayerRecord(
        LayerId layer,
        VolumeId volume,
        Optional<LayerId> parent,
        boolean sealed,
        Optional<LayerWork> work) {
    private static final int FORMAT = 1;
    private static final int FORMAT_WITH_WORK = 2;

    public LayerRecord {
        Objects.requireNonNull(layer, "layer");
        Objects.requireNonNull(volume, "volume");
        Objects.requireNonNull(parent, "parent");
        Objects.requireNonNull(work, "work");
    }

    /** The same, taking no more writes. */
    public LayerRecord seal() {
        return new LayerRecord(layer, volume, parent, true, work);
    }

    public LayerRecord withParent(Optional<LayerId> newParent) {
        return new LayerRecord(layer, volume, newParent, sealed, work);
    }

    public LayerRecord withWork(Optional<LayerWork> newWork) {
        return new LayerRecord(layer, volume, parent, sealed, newWork);
    }

    public void encode(ByteBuf out) {
        out.writeByte(work.isPresent() ? FORMAT_WITH_WORK : FORMAT)
                .writeLong(volume.value())
                .writeLong(parent.map(LayerId::value).orElse(0L))
                .writeByte(sealed ? 1 : 0);
        work.ifPresent(under -> under.encode(out));
    }

    public static LayerRecord decode(LayerId layer, ByteBuf in) {
        boolean hasWork = in.isReadable() && in.getByte(in.readerIndex()) == FORMAT_WITH_WORK;
        return RecordFormat.decode(
                "layer",
                in,
                hasWork ? FORMAT_WITH_WORK : FORMAT,
                body -> {
                    VolumeId volume = new VolumeId(body.readLong());
                    long parent = body.readLong();
                    return new LayerRecord(
                            layer,
                            volume,
                            parent == 0 ? Optional.empty() : Optional.of(new LayerId(parent)),
                            body.readBoolean(),
                            hasWork ? Optional.of(LayerWork.decode(body)) : Optional.empty());
                });
    }
}
