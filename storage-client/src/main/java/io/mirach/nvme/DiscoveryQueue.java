package io.mirach.nvme;

import io.mirach.model.HostOrder;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * A discovery controller. It lists the subsystems to which its host could connect at the same
 * address. Comments give the fields' names in NVMe over Fabrics 1.1.
 */
// Confined to its connection's event loop.
final class DiscoveryQueue implements Queue {
    static final String NQN = "nqn.2014-08.org.nvmexpress.discovery";

    private static final int DISCOVERY_LOG = 0x70;
    private static final int ENTRY_BYTES = 1024;
    // Replies take no memory from the budget, so they are small.
    private static final int MAX_TRANSFER_BYTES = 16 << 10;
    private static final long DEFAULT_KEEP_ALIVE_MS = 120_000;
    private static final AtomicInteger CONTROLLERS = new AtomicInteger();

    private final QueueConnection connection;
    private final int id;
    private final Supplier<List<HostOrder>> orders;
    private final Map<UUID, Optional<Long>> proven;
    private final long keepAliveMs;

    private int configuration;
    private List<String> listed = List.of();
    private long generation;

    /**
     * @param orders the present ones for this host and its address
     * @param proven those whose secret it has
     */
    DiscoveryQueue(
            QueueConnection connection,
            int id,
            Supplier<List<HostOrder>> orders,
            List<HostOrder> proven,
            long keepAliveMs) {
        this.connection = connection;
        this.id = id;
        this.orders = orders;
        this.proven =
                proven.stream()
                        .collect(Collectors.toMap(HostOrder::subsystem, HostOrder::secretsVersion));
        this.keepAliveMs = keepAliveMs == 0 ? DEFAULT_KEEP_ALIVE_MS : keepAliveMs;
    }

    static int nextControllerId() {
        return 1 + Math.floorMod(CONTROLLERS.getAndIncrement(), 0xffef);
    }

    @Override
    public void onCommand(Command command) {
        command.takeData().release();
        if (command.opcode == Command.FABRICS) {
            property(command);
        } else if ((configuration & AdminQueue.ENABLE) == 0) {
            fail(command, Status.SEQUENCE_ERROR);
        } else {
            switch (command.opcode) {
                case AdminQueue.KEEP_ALIVE -> succeed(command, 0);
                case AdminQueue.IDENTIFY -> identify(command);
                case AdminQueue.GET_LOG_PAGE -> logPage(command);
                default -> fail(command, Status.INVALID_OPCODE);
            }
        }
    }

    private void property(Command command) {
        if (command.isFabrics(AdminQueue.PROPERTY_GET)) {
            int shutdown =
                    (configuration & AdminQueue.SHUT_DOWN) == 0 ? 0 : AdminQueue.IS_SHUT_DOWN;
            switch (command.dword11) {
                case AdminQueue.CAPABILITIES -> succeed(command, AdminQueue.CAPABLE);
                case AdminQueue.VERSION -> succeed(command, Identity.VERSION);
                case AdminQueue.CONFIGURATION ->
                        succeed(command, Integer.toUnsignedLong(configuration));
                case AdminQueue.STATUS ->
                        succeed(command, (configuration & AdminQueue.ENABLE) | shutdown);
                default -> fail(command, Status.INVALID_FIELD);
            }
        } else if (command.isFabrics(AdminQueue.PROPERTY_SET)
                && command.dword11 == AdminQueue.CONFIGURATION) {
            configuration = command.dword12;
            succeed(command, 0);
        } else {
            fail(command, Status.INVALID_FIELD);
        }
    }

    private void identify(Command command) {
        Status form =
                (command.dword10 & 0xff) == Identity.CONTROLLER
                        ? command.expectsData(Identity.BYTES)
                        : Status.INVALID_FIELD;
        if (form != Status.SUCCESS) {
            fail(command, form);
            return;
        }
        ByteBuf page = Unpooled.wrappedBuffer(new byte[Identity.BYTES]);
        Identity.text(page, 4, 20, "discovery"); // SN
        Identity.text(page, 24, 40, "Mirach"); // MN
        Identity.text(page, 64, 8, "1"); // FR
        page.setByte(77, Integer.numberOfTrailingZeros(MAX_TRANSFER_BYTES / 4096)); // MDTS
        page.setShortLE(78, id);
        page.setIntLE(80, Identity.VERSION);
        page.setByte(111, 2); // CNTRLTYPE: discovery
        page.setByte(261, 0b100); // LPA: offsets
        page.setShortLE(320, 50); // KAS: 5 s
        page.setShortLE(514, Connecting.MAX_QUEUE_ENTRIES); // MAXCMD
        page.setIntLE(536, 1 | (1 << 20) | (1 << 21)); // SGLS: inline and transport data
        page.setCharSequence(768, NQN, StandardCharsets.US_ASCII);
        connection.answer(command.id, page, () -> {});
    }

    private boolean isVisible(HostOrder order) {
        return order.secretsVersion().isEmpty()
                || order.secretsVersion().equals(proven.get(order.subsystem()));
    }

    /** A host reads the log in parts, and starts over if the generation has changed meanwhile. */
    private void logPage(Command command) {
        long bytes = 4 * ((((command.dword11 & 0xffffL) << 16) | (command.dword10 >>> 16)) + 1);
        int offset = command.dword12;
        if (offset == 0 || generation == 0) {
            List<String> now =
                    orders.get().stream()
                            .filter(this::isVisible)
                            .map(HostOrder::subsystemNqn)
                            .sorted()
                            .toList();
            generation += now.equals(listed) ? 0 : 1;
            listed = now;
        }
        boolean inLog =
                command.dword13 == 0
                        && offset >= 0
                        && offset % 4 == 0
                        && offset <= ENTRY_BYTES * (1 + listed.size());
        Status form =
                (command.dword10 & 0xff) == DISCOVERY_LOG && inLog && bytes <= MAX_TRANSFER_BYTES
                        ? command.expectsData(bytes)
                        : Status.INVALID_FIELD;
        if (form != Status.SUCCESS) {
            fail(command, form);
            return;
        }
        ByteBuf part = Unpooled.buffer();
        for (int index = offset / ENTRY_BYTES;
                (long) index * ENTRY_BYTES < offset + bytes;
                index++) {
            part.writeBytes(entry(index));
        }
        connection.answer(command.id, part.slice(offset % ENTRY_BYTES, (int) bytes), () -> {});
    }

    /** The header comes first, and zeroes follow the last entry. */
    private ByteBuf entry(int index) {
        ByteBuf entry = Unpooled.wrappedBuffer(new byte[ENTRY_BYTES]);
        if (index == 0) {
            entry.setLongLE(0, generation).setLongLE(8, listed.size());
        } else if (index <= listed.size()) {
            InetSocketAddress local = connection.peer().local();
            String address = NetUtil.toAddressString(local.getAddress());
            entry.setByte(0, 3); // TRTYPE: TCP
            entry.setByte(1, address.contains(":") ? 2 : 1); // ADRFAM
            entry.setByte(2, 2); // SUBTYPE: an NVM subsystem
            entry.setShortLE(4, local.getPort()); // PORTID
            entry.setShortLE(6, 0xffff); // CNTLID: dynamic
            entry.setShortLE(8, Connecting.MAX_QUEUE_ENTRIES); // ASQSZ
            Identity.text(entry, 32, 32, Integer.toString(local.getPort())); // TRSVCID
            entry.setCharSequence(256, listed.get(index - 1), StandardCharsets.US_ASCII);
            Identity.text(entry, 512, 256, address); // TRADDR
        }
        return entry;
    }

    private void succeed(Command command, long result) {
        connection.answer(command.id, Status.SUCCESS, result);
    }

    private void fail(Command command, Status status) {
        connection.answer(command.id, status, 0);
    }

    @Override
    public long keepAliveMs() {
        return keepAliveMs;
    }

    @Override
    public void onEnd() {}
}
