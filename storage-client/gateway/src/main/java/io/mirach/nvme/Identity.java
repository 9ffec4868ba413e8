package io.mirach.nvme;

import io.mirach.model.Block;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.UUID;

/** The answers to Identify. Comments give the fields' names in NVMe 1.4 and Fabrics 1.1. */
final class Identity {
    static final int BYTES = 4096;
    static final int VERSION = 0x01_04_00;
    static final int NAMESPACE_ID = 1;
    static final int ANA_GROUP_ID = 1;
    static final String FIRMWARE = "1";

    /** NVMe requires a threshold, and recommends this one. */
    static final int WARNING_KELVIN = 343;

    /** Not 4096: OpenStack then waits 10 s at each resize. */
    static final int SECTOR_BYTES = 512;

    // What is asked for.
    static final int NAMESPACE = 0;
    static final int CONTROLLER = 1;
    static final int NAMESPACES = 2;
    static final int NAMES = 3;

    private Identity() {}

    private static ByteBuf page() {
        return Unpooled.wrappedBuffer(new byte[BYTES]);
    }

    static ByteBuf ofController(Subsystem subsystem, int controllerId) {
        ByteBuf page = page();
        text(page, 4, 20, subsystem.names().namespace().toString().replace("-", "")); // SN
        text(page, 24, 40, "Mirach " + subsystem.names().volume()); // MN
        text(page, 64, 8, FIRMWARE); // FR
        // Without multipath and ANA, Linux would repeat a request only five times.
        page.setByte(76, 0b1011); // CMIC
        page.setByte(77, Integer.numberOfTrailingZeros(Pdu.MAX_TRANSFER_BYTES / 4096)); // MDTS
        page.setShortLE(78, controllerId);
        page.setIntLE(80, VERSION);
        page.setIntLE(
                92,
                Controller.Notice.PATH_CHANGED.bit
                        | Controller.Notice.NAMESPACE_CHANGED.bit); // OAES
        page.setIntLE(96, 1); // CTRATT: host ids of 128 bits
        page.setByte(111, 1); // CNTRLTYPE: I/O
        page.setByte(260, 0b11); // FRMW: one slot, read-only
        page.setByte(261, 0b101); // LPA: health by namespace, offsets
        page.setShortLE(266, WARNING_KELVIN); // WCTEMP
        page.setShortLE(268, WARNING_KELVIN + 10); // CCTEMP
        page.setShortLE(320, 50); // KAS: 5 s
        page.setByte(342, 10); // ANATT
        page.setByte(343, 0b100_0111); // ANACAP: three states, a fixed group
        page.setIntLE(344, ANA_GROUP_ID); // ANAGRPMAX
        page.setIntLE(348, 1); // NANAGRPID
        page.setByte(512, 0x66); // SQES
        page.setByte(513, 0x44); // CQES
        page.setShortLE(514, Connecting.MAX_QUEUE_ENTRIES); // MAXCMD
        page.setIntLE(516, 1); // NN
        // ONCS: reservations, Write Zeroes, Dataset Management.
        page.setShortLE(520, subsystem.hasReservations() ? 0b10_1100 : 0b1100);
        page.setByte(525, 0b110); // VWC: no cache, since every answered write is durable
        page.setIntLE(536, 1 | (1 << 20) | (1 << 21)); // SGLS: inline and transport data
        page.setIntLE(540, 1); // MNAN
        page.setCharSequence(768, subsystem.order().subsystemNqn(), StandardCharsets.US_ASCII);
        page.setIntLE(1792, (64 + Pdu.MAX_INLINE_BYTES) / 16); // IOCCSZ
        page.setIntLE(1796, 1); // IORCSZ
        page.setByte(1803, 1); // MSDBD
        text(page, 3072, 36, subsystem.cinderId()); // vendor specific
        return page;
    }

    static void text(ByteBuf page, int index, int length, String text) {
        page.setCharSequence(
                index, (text + " ".repeat(length)).substring(0, length), StandardCharsets.US_ASCII);
    }

    static ByteBuf ofNamespace(Subsystem subsystem) {
        ByteBuf page = page();
        long sizeBytes = subsystem.sizeBytes();
        for (int index : new int[] {0, 8, 16}) { // NSZE, NCAP, NUSE
            page.setLongLE(index, sizeBytes / SECTOR_BYTES);
        }
        page.setByte(24, 0b1_0010); // NSFEAT: atomic and preferred sizes
        page.setByte(30, 1); // NMIC: shared by controllers
        page.setByte(31, subsystem.hasReservations() ? 0xff : 0); // RESCAP: all types, persistent
        page.setByte(33, 0b1001); // DLFEAT: holes read as zeroes, and Write Zeroes makes them
        // NAWUN, NAWUPF, NABSN, NABSPF; NPWG, NPWA, NPDG, NPDA: one block, counted from 0.
        for (int index : new int[] {34, 36, 40, 44, 64, 66, 68, 70}) {
            page.setShortLE(index, Block.BYTES / SECTOR_BYTES - 1);
        }
        page.setLongLE(48, sizeBytes); // NVMCAP
        page.setIntLE(92, ANA_GROUP_ID);
        page.setBoolean(99, subsystem.isReadOnly()); // NSATTR
        page.setByte(130, Integer.numberOfTrailingZeros(SECTOR_BYTES)); // LBADS
        return page;
    }

    static ByteBuf namespacesAfter(int id) {
        return page().setIntLE(0, id == 0 ? NAMESPACE_ID : 0);
    }

    static ByteBuf namesOfNamespace(Subsystem subsystem) {
        UUID uuid = subsystem.names().namespace();
        return page().setByte(0, 3) // NIDT: a UUID
                .setByte(1, 16)
                .setLong(4, uuid.getMostSignificantBits())
                .setLong(12, uuid.getLeastSignificantBits());
    }
}
