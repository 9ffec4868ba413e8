package io.mirach.server.chunk;

import io.mirach.model.Block;
import io.mirach.protocol.Checksum;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.store.format.MoveCursor;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/**
 * Blocks of a move, as the source sends them and the target logs them.
 *
 * <pre>
 * u32 n, n pieces: u64 volume, u64 version, u64 first block, u64 base, u32 blocks, per block: u8 kind, u32 CRC32C
 * u32 CRC32C of all that
 * the data of the blocks of kind DATA, unless only checksums were asked for
 * </pre>
 *
 * @param data borrowed
 */
@NullMarked
public record MovePage(List<Piece> pieces, ByteBuf data) {
    /** The base decides. */
    public static final byte ABSENT = 0;

    /** Zeroes that hide the base. */
    public static final byte ZERO = 1;

    public static final byte DATA = 2;

    /** No intact value is known. */
    public static final byte LOST = 3;

    /** Blocks in a row of one {@link Delta}, within one extent. */
    @SuppressWarnings("ArrayRecordComponent") // Nobody compares pieces by equals.
    public record Piece(MoveCursor at, long base, byte[] kinds, int[] crcs) {}

    /** All but the data. */
    public static void encode(List<Piece> pieces, ByteBuf out) {
        int start = out.writerIndex();
        out.writeInt(pieces.size());
        for (Piece piece : pieces) {
            piece.at().encode(out);
            out.writeLong(piece.base()).writeInt(piece.kinds().length);
            for (int i = 0; i < piece.kinds().length; i++) {
                out.writeByte(piece.kinds()[i]).writeInt(piece.crcs()[i]);
            }
        }
        out.writeInt(Checksum.of(out, start, out.writerIndex() - start));
    }

    /** Reads all that is left of {@code in}, which the data goes on sharing. */
    public static MovePage decode(ByteBuf in) {
        int start = in.readerIndex();
        List<Piece> pieces = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            MoveCursor at = MoveCursor.decode(in);
            long base = in.readLong();
            int count = Objects.checkIndex(in.readInt(), in.readableBytes());
            Piece piece = new Piece(at, base, new byte[count], new int[count]);
            for (int i = 0; i < count; i++) {
                piece.kinds()[i] = in.readByte();
                piece.crcs()[i] = in.readInt();
            }
            pieces.add(piece);
        }
        if (Checksum.of(in, start, in.readerIndex() - start) != in.readInt()) {
            throw damaged();
        }
        return new MovePage(pieces, in.readSlice(in.readableBytes()));
    }

    /** Fails with CHECKSUM_MISMATCH unless it has exactly the data of its pieces. */
    public void verify() {
        int index = data.readerIndex();
        for (Piece piece : pieces) {
            for (int i = 0; i < piece.kinds().length; i++) {
                if (piece.kinds()[i] == DATA) {
                    if (data.writerIndex() - index < Block.BYTES
                            || Checksum.of(data, index, Block.BYTES) != piece.crcs()[i]) {
                        throw damaged();
                    }
                    index += Block.BYTES;
                }
            }
        }
        if (index != data.writerIndex()) {
            throw damaged();
        }
    }

    private static MirachException damaged() {
        return new MirachException(
                ErrorCode.CHECKSUM_MISMATCH, "a page of a move was damaged on its way");
    }
}
