package io.mirach.nvme;

import io.mirach.client.VolumeIo;
import io.mirach.model.Reservations;
import io.mirach.model.Reservations.Registrant;
import io.mirach.protocol.cluster.ReservationChange;
import io.mirach.protocol.cluster.ReservationChange.Action;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * The wire format of the four reservation commands. Comments give the fields' names in NVMe 1.4.
 */
final class ReservationCommands {
    private static final int REGISTER = 0x0d;
    private static final int REPORT = 0x0e;
    private static final int ACQUIRE = 0x11;
    private static final int RELEASE = 0x15;

    // By RREGA, RACQA and RRELA. Every preempt also aborts.
    private static final Map<Integer, List<Action>> ACTIONS =
            Map.of(
                    REGISTER, List.of(Action.REGISTER, Action.UNREGISTER, Action.REPLACE),
                    ACQUIRE, List.of(Action.ACQUIRE, Action.PREEMPT, Action.PREEMPT),
                    RELEASE, List.of(Action.RELEASE, Action.CLEAR));
    private static final List<Reservations.Type> TYPES = List.of(Reservations.Type.values());
    private static final int ACTION = 7;
    private static final int IGNORE_KEY = 1 << 3;
    private static final int EXTENDED = 1;
    private static final int ENTRY_BYTES = 64;

    private ReservationCommands() {}

    static boolean includes(Command command) {
        return command.opcode == REPORT || changes(command);
    }

    static boolean changes(Command command) {
        return command.opcode == REGISTER || command.opcode == ACQUIRE || command.opcode == RELEASE;
    }

    /** SUCCESS if its fields are in order. */
    static Status form(Command command) {
        if (command.opcode != REPORT) {
            boolean reservedPersistence =
                    command.opcode == REGISTER && command.dword10 >>> 30 == 1; // CPTPL
            // The block layer of Linux sends two keys with every command.
            boolean oneKey = command.opcode == RELEASE && command.lengthBytes == 8;
            return action(command).isEmpty() || reservedPersistence
                    ? Status.INVALID_FIELD
                    : command.bringsData(oneKey ? 8 : 16);
        }
        long bytes = 4 * (Integer.toUnsignedLong(command.dword10) + 1);
        // The host's buffer may be longer than what it asks for.
        bytes = Math.max(bytes, command.lengthBytes);
        if (bytes > Pdu.MAX_TRANSFER_BYTES) {
            return Status.INVALID_FIELD;
        }
        return (command.dword11 & EXTENDED) == 0
                ? Status.HOST_ID_FORMAT
                : command.expectsData(bytes);
    }

    private static Optional<Action> action(Command command) {
        return at(ACTIONS.getOrDefault(command.opcode, List.of()), command.dword10 & ACTION);
    }

    private static <T> Optional<T> at(List<T> all, int index) {
        return index >= 0 && index < all.size() ? Optional.of(all.get(index)) : Optional.empty();
    }

    /** As {@link BlockCommands#start}. */
    static CompletableFuture<?> start(Command command, VolumeIo volume, UUID hostId) {
        if (command.opcode == REPORT) {
            return volume.reservations().thenApply(now -> report(now, (int) command.lengthBytes));
        }
        ByteBuf keys = command.data();
        long otherKey = command.opcode == RELEASE ? 0 : keys.getLongLE(8);
        // As in SCSI, the new key 0 unregisters. The block layer of older Linux relies on that.
        boolean unregisters = command.opcode == REGISTER && otherKey == 0;
        return volume.reserve(
                new ReservationChange(
                        unregisters ? Action.UNREGISTER : action(command).orElseThrow(),
                        hostId,
                        (command.dword10 & IGNORE_KEY) == 0
                                ? Optional.of(keys.getLongLE(0))
                                : Optional.empty(),
                        otherKey,
                        at(TYPES, ((command.dword10 >> 8) & 0xff) - 1)));
    }

    private static ByteBuf report(Reservations now, int bytes) {
        int count = now.registrants().size();
        ByteBuf page = Unpooled.wrappedBuffer(new byte[Math.max(bytes, ENTRY_BYTES * (1 + count))]);
        page.setIntLE(0, (int) now.generation());
        page.setByte(4, now.type().map(type -> TYPES.indexOf(type) + 1).orElse(0));
        page.setShortLE(5, count);
        page.setByte(9, 1); // PTPLS
        int at = ENTRY_BYTES;
        for (Registrant each : now.registrants()) {
            page.setShortLE(at, 0xffff); // CNTLID: controllers are dynamic
            page.setBoolean(at + 2, now.isHeldBy(each.host()));
            page.setLongLE(at + 8, each.key());
            page.setLong(at + 16, each.hostId().getMostSignificantBits());
            page.setLong(at + 24, each.hostId().getLeastSignificantBits());
            at += ENTRY_BYTES;
        }
        return page.writerIndex(bytes);
    }
}
