package io.mirach.server.store.copy;

import io.mirach.model.Block;
import io.mirach.model.LayerId;
import io.mirach.server.store.failure.DamagedBlockException;
import io.mirach.server.store.format.BlockValue;
import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.format.LoggedBlock;
import io.mirach.server.store.segment.KeptSegments;
import io.mirach.server.store.segment.PlacedBlock;
import io.mirach.server.store.segment.PlacedRead;
import io.netty.buffer.ByteBuf;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Reads the blocks of one {@link StatePage} from their segments in one batch, and collects the
 * page's damage. Borrows the entries. Confined to one thread.
 */
@NullMarked
final class PageBlocks {
    /** The size of a block's entry. */
    static final int ENTRY_BYTES =
            StatePage.ENTRY_HEADER_BYTES + ChunkKeys.BLOCK_KEY_BYTES + BlockValue.BYTES;

    /**
     * @param index where the block's entry begins, or would begin
     * @param bytes what the entry takes there
     */
    private record Damage(int index, int bytes, DamagedBlockException found) {}

    private final KeptSegments segments;
    private final ByteBuf entries;
    private final List<PlacedBlock> placed = new ArrayList<>();
    private final List<Damage> damage = new ArrayList<>();

    PageBlocks(KeptSegments segments, ByteBuf entries) {
        this.segments = segments;
        this.entries = entries;
    }

    /** Adds the entry that a block would have if it lay in RocksDB. Its data follows later. */
    void add(long layer, long block, LoggedBlock place) {
        entries.writeByte(ChunkKeys.BLOCK_KEY_BYTES)
                .writeShort(BlockValue.BYTES)
                .writeBytes(ChunkKeys.block(layer, block))
                .writeByte(BlockValue.BLOCK)
                .writeInt(place.crc());
        placed.add(new PlacedBlock(new LayerId(layer), block, place, entries.writerIndex()));
        entries.writerIndex(entries.writerIndex() + Block.BYTES);
    }

    /** Notes a damaged block that has no entry. */
    void leftOut(long layer, long block, String how) {
        damage.add(
                new Damage(
                        entries.writerIndex(),
                        0,
                        new DamagedBlockException(new LayerId(layer), block, how)));
    }

    /** What is wrong with a block whose value is not as recorded. */
    static String fault(byte[] value) {
        return value.length > 0 ? "is not intact" : "is not there, or not readable";
    }

    /**
     * Reads the data, and removes the entries of damaged blocks. Blocks.
     *
     * @return all damage, in the stream's order
     */
    List<DamagedBlockException> finish() {
        PlacedRead.now(segments, placed, entries, (block, unused) -> failed(block));
        // The sort is stable, so a block without an entry stays before the one that follows it.
        damage.sort(Comparator.comparingInt(Damage::index));
        for (int i = damage.size() - 1; i >= 0; i--) {
            remove(damage.get(i));
        }
        return damage.stream().map(Damage::found).toList();
    }

    private void failed(PlacedBlock block) {
        byte[] value;
        try {
            value = segments.value(new byte[0], block.place());
        } catch (NoSuchFileException e) {
            value = new byte[0];
        }
        damage.add(
                new Damage(
                        block.index() + Block.BYTES - ENTRY_BYTES,
                        ENTRY_BYTES,
                        new DamagedBlockException(block.layer(), block.block(), fault(value))));
    }

    private void remove(Damage entry) {
        if (entry.bytes > 0) {
            // A copy, since the ranges overlap.
            byte[] rest = new byte[entries.writerIndex() - entry.index - entry.bytes];
            entries.getBytes(entry.index + entry.bytes, rest);
            entries.writerIndex(entry.index).writeBytes(rest);
        }
    }
}
