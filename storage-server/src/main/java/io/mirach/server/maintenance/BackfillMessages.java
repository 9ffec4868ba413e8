package io.mirach.server.maintenance;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.raft.LogPosition;
import io.mirach.raft.ReplicaStatus;
import io.mirach.server.store.copy.StatePage;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.zip.CRC32C;

/** What a replica that is brought up and its source say to each other. */
final class BackfillMessages {
    /** Opening a round takes seconds per TiB. */
    static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(60);

    private static final int PAGE_FORMAT = 1;
    private static final int MAX_KEY_BYTES = 255;

    private BackfillMessages() {}

    /**
     * BACKFILL_OPEN: hold the meta group's state as it is now. Answered with {@link Opened}.
     *
     * @param source the data dir of the receiver that leads the group
     * @param replica the data dir that is brought up
     * @param since always -1; 0.6.0 refuses the message without it
     */
    record Open(UUID source, UUID raftGroupId, UUID replica, long since) {
        Open {
            Objects.requireNonNull(source, "source");
            Objects.requireNonNull(raftGroupId, "raftGroupId");
            Objects.requireNonNull(replica, "replica");
        }
    }

    /**
     * @param blocks always 0; 0.6.0 refuses the message without it
     */
    record Opened(long session, LogPosition position, long blocks) {
        Opened {
            Objects.requireNonNull(position, "position");
        }
    }

    /**
     * BACKFILL_ROUND: as {@link Open}, for a round of a copy in place.
     *
     * @param request where the replica stands, in the store's words
     * @param lastRoundBytes a round of fewer is read at one position
     */
    record Round(
            UUID source, UUID raftGroupId, UUID replica, byte[] request, long lastRoundBytes) {}

    /**
     * @param configurationIndex of the group's members
     * @param bytes that are to come
     */
    record RoundOpened(
            long session,
            LogPosition position,
            long configurationIndex,
            long bytes,
            byte[] opening) {}

    /**
     * BACKFILL_NEED: asked every second while a replica waits or is copied.
     *
     * @param writeBytesPerSecond what the group may write meanwhile; 0 for no bound
     */
    record AskNeed(UUID source, UUID raftGroupId, UUID replica, long writeBytesPerSecond) {}

    /**
     * How much a group needs a replica.
     *
     * @param copies the other voters that take its writes
     * @param urgent whether it has no majority without the replica
     * @param syncMs of the leader's disk
     * @param unbraked whether the leader refuses to slow the group's writes
     */
    record Need(int copies, boolean urgent, long syncMs, Optional<Boolean> unbraked) {
        static final Need UNKNOWN = new Need(Integer.MAX_VALUE, false, 0, Optional.empty());
        private static final long IN_CONTACT_MS = 3_000;

        static Need of(ReplicaStatus leader, UUID replica, long syncMs) {
            Set<UUID> voters = leader.members().voters();
            int copies = 1;
            for (ReplicaStatus.Follower other : leader.followers()) {
                if (voters.contains(other.peer())
                        && !other.peer().equals(replica)
                        && !other.needsBackfill()
                        && other.matchIndex() >= 0
                        && other.lastContactMs() <= IN_CONTACT_MS) {
                    copies++;
                }
            }
            return new Need(
                    copies,
                    voters.contains(replica) && 2 * copies <= voters.size(),
                    syncMs,
                    Optional.empty());
        }

        Need withoutBrake() {
            return new Need(copies, urgent, syncMs, Optional.of(true));
        }

        /** The lowest goes first. */
        int rank() {
            return urgent ? 0 : copies;
        }
    }

    /**
     * BACKFILL_READ. Answered with a page.
     *
     * @param from its first key; in a copy in place, the store's request for it
     */
    record Read(long session, byte[] from) {
        Read {
            Objects.requireNonNull(from, "from");
        }
    }

    /** BACKFILL_CLOSE: nothing more is read. Answered with nothing. */
    record Close(long session) {}

    /**
     * A page as a body, which the caller owns; takes ownership of the page's entries.
     *
     * <pre>
     * u8  format (1)
     * u8  length of the next key, next key
     * u32 CRC32C of the entries
     * entries, see {@link StatePage}
     * </pre>
     */
    static ByteBuf encode(StatePage page, ByteBufAllocator allocator) {
        ByteBuf header = allocator.directBuffer(2 + page.next().length + Integer.BYTES);
        header.writeByte(PAGE_FORMAT)
                .writeByte(page.next().length)
                .writeBytes(page.next())
                .writeInt(crc(page.entries()));
        return allocator.compositeDirectBuffer(2).addComponents(true, header, page.entries());
    }

    /** Bytes of the body that are no entries, at most. */
    static int pageOverheadBytes() {
        return 2 + MAX_KEY_BYTES + Integer.BYTES;
    }

    /** Reads a page; takes ownership of the body, and gives it to the page. */
    static StatePage decode(ByteBuf body) {
        try {
            int format = body.readUnsignedByte();
            if (format != PAGE_FORMAT) {
                throw new MirachException(
                        ErrorCode.UNSUPPORTED_VERSION, "backfill page of format " + format);
            }
            byte[] next = new byte[body.readUnsignedByte()];
            body.readBytes(next);
            if (body.readInt() != crc(body)) {
                throw new MirachException(
                        ErrorCode.CHECKSUM_MISMATCH, "a backfill page was damaged on its way");
            }
            return new StatePage(next, body);
        } catch (IndexOutOfBoundsException e) {
            body.release();
            throw new MirachException(ErrorCode.MALFORMED, "not a backfill page", e);
        } catch (MirachException e) {
            body.release();
            throw e;
        }
    }

    /** CRC32C of what is readable. */
    static int crc(ByteBuf bytes) {
        CRC32C crc = new CRC32C();
        for (var part : bytes.nioBuffers()) {
            crc.update(part);
        }
        return (int) crc.getValue();
    }
}
