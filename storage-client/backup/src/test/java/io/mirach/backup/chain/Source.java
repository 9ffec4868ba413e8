package io.mirach.backup.chain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.backup.store.ObjectStore;
import io.mirach.client.OpenSnapshot;
import io.mirach.client.VolumeIo;
import io.mirach.key.KeyFiles;
import io.mirach.model.Block;
import io.mirach.model.BlockRange;
import io.mirach.model.IoLimits;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOptions;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.BackupRule;
import io.mirach.model.backup.ChainTerms;
import io.mirach.model.backup.Manifest;
import io.mirach.model.backup.Piece;
import io.mirach.model.backup.Region;
import io.mirach.model.backup.SavedVolume;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.testing.FakeSnapshot;
import io.mirach.testing.SparseVolume;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;

/** A volume in memory with its chain, and what the cluster would log about them. */
final class Source {
    static final int REGION_BLOCKS = 64;
    static final Pace PACE = new Pace(0, 0);

    final SparseVolume disk;
    final StoredChain chain;
    final Random random;
    final byte[] key = new byte[32];
    final NavigableMap<Long, Manifest> kept = new TreeMap<>();
    final Map<Long, OpenSnapshot> snapshots = new HashMap<>();
    final Set<Integer> rewrite = new HashSet<>();
    final List<Region> finished = new ArrayList<>();
    Optional<Upload.Base> base = Optional.empty();
    String keyName = "file-" + "0".repeat(32);
    String project = "default";
    List<BackupId> others = List.of();
    long begunAtMs;
    long lockedUntilMs;

    private final long regionBlocks;
    private long number;
    private long attempt;

    Source(ObjectStore store, long seed) {
        this(store, seed, 4 * REGION_BLOCKS, REGION_BLOCKS);
    }

    Source(ObjectStore store, long seed, long blocks, long regionBlocks) {
        this.regionBlocks = regionBlocks;
        random = new Random(seed);
        random.nextBytes(key);
        disk = new SparseVolume("disk", blocks * Block.BYTES);
        chain = new StoredChain(store, new UUID(random.nextLong(), random.nextLong()), key);
    }

    Source wrapBy(KeyFiles keys) {
        keyName = keys.create();
        new ChainKeys(chain.store, chain.id(), keys).add(keys.wrap(keyName, key), true, 0);
        return this;
    }

    /** Blocks that differ from each other and compress well. */
    Source write(long block, int count) {
        ByteBuffer bytes = ByteBuffer.allocate(count * Block.BYTES);
        for (int at = 0; at < bytes.capacity(); at += Block.BYTES) {
            bytes.putLong(at, random.nextLong());
        }
        disk.write(block * Block.BYTES, Unpooled.wrappedBuffer(bytes)).join();
        return this;
    }

    Source writeNoise(long block, int count) {
        byte[] bytes = new byte[count * Block.BYTES];
        new SplittableRandom(random.nextLong()).nextBytes(bytes);
        disk.write(block * Block.BYTES, Unpooled.wrappedBuffer(bytes)).join();
        return this;
    }

    Source discard(long block, long count) {
        disk.discard(block * Block.BYTES, count * Block.BYTES).join();
        return this;
    }

    void resize(long blocks) {
        long now = Block.indexOf(disk.sizeBytes());
        if (blocks < now) {
            discard(blocks, now - blocks);
        }
        disk.resize(blocks * Block.BYTES);
    }

    Manifest backUp() {
        Backup backup = begin();
        upload(backup);
        return publish(backup);
    }

    /** Backup n is taken 10 n ms after the chain began. */
    Backup begin() {
        number++;
        snapshots.put(number, snapshot(disk, number));
        finished.clear();
        return new Backup(
                new BackupId(chain.id(), number),
                new ChainTerms(
                        begunAtMs, regionBlocks * Block.BYTES, keyName, false, Optional.empty()),
                begunAtMs + 10 * number,
                new SavedVolume(
                        "disk",
                        disk.sizeBytes(),
                        new VolumeLabels(project, Map.of("tier", "gold")),
                        IoLimits.NONE,
                        VolumeOptions.DEFAULT,
                        Optional.empty(),
                        Optional.empty()),
                others,
                List.of(new BackupRule(60_000, 3_600_000, false)),
                lockedUntilMs,
                false);
    }

    void upload(Backup backup) {
        Set<Integer> done = finished.stream().map(Region::index).collect(Collectors.toSet());
        new Upload(chain, PACE, Meter.NONE)
                .run(
                        new Upload.Order(
                                backup, ++attempt, snapshots.get(number), base, rewrite, done),
                        finished::add);
    }

    Manifest publish(Backup backup) {
        Manifest manifest =
                Manifest.after(
                        Optional.ofNullable(kept.lastEntry()).map(Map.Entry::getValue),
                        backup,
                        finished);
        chain.publish(manifest);
        kept.put(number, manifest);
        base = Optional.of(new Upload.Base(manifest, snapshots.get(number)));
        rewrite.clear();
        return manifest;
    }

    List<Long> numbers() {
        return List.copyOf(kept.keySet());
    }

    List<String> parts(Manifest manifest) {
        List<String> names = new ArrayList<>();
        for (Region region : manifest.regions()) {
            for (Piece piece : region.pieces()) {
                for (int i = 0; i < piece.parts(); i++) {
                    names.add(chain.names.part(region.index(), piece, i));
                }
            }
        }
        return names;
    }

    Download download() {
        return new Download(chain, PACE, Meter.NONE);
    }

    ChainVerification verification() {
        return new ChainVerification(chain, PACE, Meter.NONE);
    }

    void assertRestores(long backup) {
        SparseVolume target = new SparseVolume("target", snapshots.get(backup).sizeBytes());
        download().restore(chain.manifest(backup), target);
        assertHolds(target, backup);
    }

    void assertHolds(VolumeIo volume, long backup) {
        assertThat(blocks(volume)).as("backup %d", backup).isEqualTo(blocks(snapshots.get(backup)));
    }

    /** The checksums of those that are allocated. */
    static Map<Long, Long> blocks(VolumeIo volume) {
        Map<Long, Long> blocks = new TreeMap<>();
        for (BlockRange run :
                volume.allocation(0, volume.sizeBytes(), Integer.MAX_VALUE).join().allocated()) {
            byte[] bytes =
                    read(volume, run.firstBlock() * Block.BYTES, run.blockCount() * Block.BYTES);
            for (int i = 0; i < run.blockCount(); i++) {
                CRC32C crc = new CRC32C();
                crc.update(bytes, i * Block.BYTES, Block.BYTES);
                blocks.put(run.firstBlock() + i, crc.getValue());
            }
        }
        return blocks;
    }

    static byte[] read(VolumeIo volume, long offsetBytes, long lengthBytes) {
        ByteBuf bytes = volume.read(offsetBytes, (int) lengthBytes).join();
        try {
            return ByteBufUtil.getBytes(bytes);
        } finally {
            bytes.release();
        }
    }

    static OpenSnapshot snapshot(SparseVolume volume, long id) {
        volume.takeSnapshot(id);
        return new FakeSnapshot(id, volume.openSnapshot(id), () -> {});
    }

    /** Returns the message. */
    static String assertFails(ErrorCode code, Runnable work) {
        return assertThatThrownBy(work::run)
                .isInstanceOfSatisfying(
                        MirachException.class,
                        e -> assertThat(e.code()).as(e.getMessage()).isEqualTo(code))
                .actual()
                .getMessage();
    }
}
