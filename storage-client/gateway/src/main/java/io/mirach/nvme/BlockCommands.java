package io.mirach.nvme;

import io.mirach.client.Turns;
import io.mirach.client.VolumeIo;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.serving.Reservation;
import io.mirach.serving.SessionMemory;
import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;

/** What the commands of an I/O queue mean: which are in order, and their calls of the volume. */
final class BlockCommands {
    private static final int FLUSH = 0x00;
    private static final int WRITE = 0x01;
    private static final int READ = 0x02;
    private static final int WRITE_ZEROES = 0x08;
    private static final int DATASET_MANAGEMENT = 0x09;

    private static final int ALL_NAMESPACES = -1;
    private static final int DEALLOCATE = 1 << 2;
    private static final int RANGE_BYTES = 16;
    private static final int MAX_RANGES = 256;
    // The memory of one command. Ranges that do not fit wait for earlier ones.
    private static final int MAX_DISCARD_BYTES = 1 << 20;

    private BlockCommands() {}

    /** SUCCESS if it may be started. */
    static Status judge(Command command, Subsystem subsystem) {
        boolean reserves = ReservationCommands.includes(command);
        boolean known =
                reserves
                        ? subsystem.hasReservations()
                        : changes(command) || command.opcode == READ || command.opcode == FLUSH;
        if (!known) {
            return Status.INVALID_OPCODE;
        }
        if (command.fused) {
            return Status.INVALID_FIELD;
        }
        if (command.namespace != Identity.NAMESPACE_ID
                && (command.opcode != FLUSH || command.namespace != ALL_NAMESPACES)) {
            return Status.INVALID_NAMESPACE;
        }
        if (changes(command) && subsystem.isReadOnly()) {
            return Status.WRITE_PROTECTED;
        }
        if (reserves) {
            return ReservationCommands.form(command);
        }
        Status form = form(command);
        boolean hasRange = command.opcode != FLUSH && command.opcode != DATASET_MANAGEMENT;
        return form == Status.SUCCESS
                        && hasRange
                        && !liesWithin(
                                firstSector(command), sectors(command), subsystem.sizeBytes())
                ? Status.OUT_OF_RANGE
                : form;
    }

    private static Status form(Command command) {
        long bytes = sectors(command) * Identity.SECTOR_BYTES;
        return switch (command.opcode) {
            case READ, WRITE -> {
                if (bytes > Pdu.MAX_TRANSFER_BYTES) {
                    yield Status.INVALID_FIELD;
                }
                yield command.opcode == READ
                        ? command.expectsData(bytes)
                        : command.bringsData(bytes);
            }
            // Linux sends space for all ranges, however few it uses.
            case DATASET_MANAGEMENT ->
                    command.lengthBytes < (long) ranges(command) * RANGE_BYTES
                                    || command.lengthBytes > MAX_RANGES * RANGE_BYTES
                            ? Status.INVALID_DATA_LENGTH
                            : command.bringsData(command.lengthBytes);
            default -> command.hasData() ? Status.INVALID_DATA_LENGTH : Status.SUCCESS;
        };
    }

    /** Sector numbers are unsigned on the wire; nothing here may wrap. */
    private static boolean liesWithin(long first, long sectors, long sizeBytes) {
        return first >= 0 && first <= sizeBytes / Identity.SECTOR_BYTES - sectors;
    }

    private static long firstSector(Command command) {
        return ((long) command.dword11 << 32) | Integer.toUnsignedLong(command.dword10);
    }

    private static long sectors(Command command) {
        return (command.dword12 & 0xffff) + 1L;
    }

    private static int ranges(Command command) {
        return (command.dword10 & 0xff) + 1;
    }

    static boolean changes(Command command) {
        return bringsData(command) || command.opcode == WRITE_ZEROES;
    }

    static boolean bringsData(Command command) {
        return command.opcode == WRITE
                || command.opcode == DATASET_MANAGEMENT
                || ReservationCommands.changes(command);
    }

    /** Whether its data has to be asked for. */
    static boolean lacksData(Command command) {
        return bringsData(command) && !command.hasData();
    }

    /** What the commands of a controller need in order to be admitted. */
    record Needs(Controller controller) implements SessionMemory.Needs<Command> {
        @Override
        public long memoryBytes(Command command) {
            return switch (command.opcode) {
                case FLUSH -> 0;
                case WRITE_ZEROES ->
                        Reservation.bytesForRange(sectors(command) * Identity.SECTOR_BYTES);
                case DATASET_MANAGEMENT ->
                        Math.min(
                                MAX_DISCARD_BYTES,
                                ranges(command) * bytesPerRange(command.data(), ranges(command)));
                default -> command.lengthBytes;
            };
        }

        @Override
        public Turns turns(Command command) {
            VolumeIo volume = controller.volume();
            if (volume == null
                    || command.opcode == FLUSH
                    || ReservationCommands.includes(command)) {
                return Turns.UNLIMITED;
            }
            return command.opcode == READ ? volume.readTurns() : volume.writeTurns();
        }

        @Override
        public long turnBytes(Command command) {
            return command.opcode == READ || command.opcode == WRITE ? command.lengthBytes : 0;
        }
    }

    /** The memory to discard the longest of these ranges, or any range if they have yet to come. */
    private static long bytesPerRange(ByteBuf ranges, int count) {
        if (!ranges.isReadable()) {
            return Reservation.bytesForRange(Long.MAX_VALUE);
        }
        long sectors = 0;
        for (int i = 0; i < count; i++) {
            sectors = Math.max(sectors, ranges.getUnsignedIntLE(i * RANGE_BYTES + 4));
        }
        return Reservation.bytesForRange(sectors * Identity.SECTOR_BYTES);
    }

    /**
     * Starts one that was judged, and takes its data.
     *
     * @return completes when nothing of it is on its way any more: with the data of a read, which
     *     the caller owns, or with null
     */
    static CompletableFuture<?> start(Command command, VolumeIo volume, Controller controller) {
        Traffic traffic = controller.subsystem.traffic;
        long offsetBytes = firstSector(command) * Identity.SECTOR_BYTES;
        switch (command.opcode) {
            case READ -> {
                traffic.reads.increment();
                traffic.readBytes.add(command.lengthBytes);
                return volume.read(offsetBytes, (int) command.lengthBytes);
            }
            case WRITE -> {
                traffic.writes.increment();
                traffic.writtenBytes.add(command.lengthBytes);
                return volume.write(offsetBytes, command.takeData());
            }
            case WRITE_ZEROES -> {
                // Always a hole, as NVMe allows: Linux 6.1 never asks for one.
                return volume.writeZeroes(
                        offsetBytes, sectors(command) * Identity.SECTOR_BYTES, false);
            }
            case DATASET_MANAGEMENT -> {
                ByteBuf ranges = command.takeData();
                try {
                    return (command.dword11 & DEALLOCATE) == 0
                            ? CompletableFuture.completedFuture(null)
                            : discard(ranges, ranges(command), volume);
                } finally {
                    ranges.release();
                }
            }
            case FLUSH -> {
                return volume.flush();
            }
            default -> {
                return ReservationCommands.start(command, volume, controller.hostId);
            }
        }
    }

    /** Borrows the ranges. */
    private static CompletableFuture<Void> discard(ByteBuf ranges, int count, VolumeIo volume) {
        for (int at = 0; at < count * RANGE_BYTES; at += RANGE_BYTES) {
            if (!liesWithin(
                    ranges.getLongLE(at + 8),
                    ranges.getUnsignedIntLE(at + 4),
                    volume.sizeBytes())) {
                return CompletableFuture.failedFuture(
                        new MirachException(ErrorCode.OUT_OF_RANGE, "a range beyond the end"));
            }
        }
        int width = (int) Math.min(count, MAX_DISCARD_BYTES / bytesPerRange(ranges, count));
        CompletableFuture<?>[] chains = new CompletableFuture<?>[width];
        Arrays.fill(chains, CompletableFuture.completedFuture(null));
        for (int i = 0; i < count; i++) {
            long offsetBytes = ranges.getLongLE(i * RANGE_BYTES + 8) * Identity.SECTOR_BYTES;
            long lengthBytes = ranges.getUnsignedIntLE(i * RANGE_BYTES + 4) * Identity.SECTOR_BYTES;
            chains[i % width] =
                    chains[i % width].thenCompose(done -> volume.discard(offsetBytes, lengthBytes));
        }
        return CompletableFuture.allOf(chains);
    }
}
