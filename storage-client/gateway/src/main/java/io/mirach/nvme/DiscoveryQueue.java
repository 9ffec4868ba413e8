package io.mirach.nvme;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * A discovery controller. It lists the subsystems to which its host could connect at the same
 * address. Comments give the fields' names in NVMe over Fabrics 1.1.
 */
// Confined to its connection's event loop.
final class DiscoveryQueue extends AdminCommands {
    static final String NQN = "nqn.2014-08.org.nvmexpress.discovery";

    private static final int DISCOVERY_LOG = 0x70;
    private static final int ENTRY_BYTES = 1024;
    private static final int LOG_CHANGE_NOTICES = 1 << 31;
    private static final int LOG_CHANGED = 0x70_f0_02;
    private static final long DEFAULT_KEEP_ALIVE_MS = 120_000;
    private static final AtomicInteger CONTROLLERS = new AtomicInteger();

    private final int id;
    private final Supplier<CompletableFuture<List<String>>> subsystems;
    private List<String> listed = List.of();
    private ByteBuf log = Unpooled.EMPTY_BUFFER;
    // 0 until the host has read the log.
    private long generation;
    private OptionalInt eventRequest = OptionalInt.empty();
    private boolean wantsNotices;
    // After a notice, the next comes only once the host has read the log.
    private boolean masked;

    /**
     * @param subsystems the NQNs that the host may see now
     */
    DiscoveryQueue(
            QueueConnection connection,
            int id,
            Supplier<CompletableFuture<List<String>>> subsystems,
            long keepAliveMs) {
        super(connection, keepAliveMs == 0 ? DEFAULT_KEEP_ALIVE_MS : keepAliveMs);
        this.id = id;
        this.subsystems = subsystems;
    }

    static int nextControllerId() {
        return 1 + Math.floorMod(CONTROLLERS.getAndIncrement(), 0xffef);
    }

    @Override
    void otherFeature(Command command, int feature, boolean sets) {
        fail(command, Status.INVALID_FIELD);
    }

    @Override
    boolean requestEvent(int commandId) {
        if (eventRequest.isPresent()) {
            return false;
        }
        eventRequest = OptionalInt.of(commandId);
        return true;
    }

    @Override
    void enableNotices(int bits) {
        wantsNotices = (bits & LOG_CHANGE_NOTICES) != 0;
    }

    /** Only a host that stays connected sends these, every few seconds. */
    @Override
    void onKeepAlive() {
        subsystems.get().thenAccept(now -> connection.onLoop(() -> noticeChange(now)));
    }

    private void noticeChange(List<String> now) {
        if (wantsNotices && !masked && eventRequest.isPresent() && !now.equals(listed)) {
            connection.answer(eventRequest.getAsInt(), Status.SUCCESS, LOG_CHANGED);
            eventRequest = OptionalInt.empty();
            masked = true;
        }
    }

    @Override
    void identify(Command command) {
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
        page.setByte(77, Integer.numberOfTrailingZeros(SMALL_LOG_BYTES / 4096)); // MDTS
        page.setShortLE(78, id);
        page.setIntLE(80, Identity.VERSION);
        page.setIntLE(92, LOG_CHANGE_NOTICES); // OAES
        page.setByte(111, 2); // CNTRLTYPE: discovery
        page.setByte(261, 0b100); // LPA: offsets
        page.setShortLE(320, 50); // KAS: 5 s
        page.setShortLE(514, Connecting.MAX_QUEUE_ENTRIES); // MAXCMD
        page.setIntLE(536, 1 | (1 << 20) | (1 << 21)); // SGLS: inline and transport data
        page.setCharSequence(768, NQN, StandardCharsets.US_ASCII);
        send(command, page);
    }

    /** A host reads the log in parts, and starts over if the generation has changed meanwhile. */
    @Override
    void logPage(Command command) {
        if ((command.dword10 & 0xff) != DISCOVERY_LOG) {
            fail(command, Status.INVALID_FIELD);
        } else if (command.dword12 != 0 && generation > 0) {
            sendLog(command, () -> log);
        } else {
            connection.after(
                    subsystems.get(),
                    now -> {
                        generation += generation > 0 && now.equals(listed) ? 0 : 1;
                        listed = now;
                        log = buildLog();
                        masked = false;
                        sendLog(command, () -> log);
                    });
        }
    }

    private ByteBuf buildLog() {
        ByteBuf page = Unpooled.wrappedBuffer(new byte[ENTRY_BYTES * (1 + listed.size())]);
        page.setLongLE(0, generation).setLongLE(8, listed.size());
        InetSocketAddress local = connection.peer().local();
        String address = NetUtil.toAddressString(local.getAddress());
        for (int index = 1; index <= listed.size(); index++) {
            ByteBuf entry = page.slice(index * ENTRY_BYTES, ENTRY_BYTES);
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
        return page;
    }

    @Override
    public void onEnd() {}
}
