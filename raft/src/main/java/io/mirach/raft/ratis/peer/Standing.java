package io.mirach.raft.ratis.peer;

import io.mirach.raft.LogPosition;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.BytesValue;
import org.jspecify.annotations.NullMarked;

/**
 * What a replica tells one that has started, and may have gone back in time.
 *
 * @param last the end of its log; {@link LogPosition#NONE} if it could not lead with it
 * @param witness whether it kept up with a leader until lately, and so misses no commit
 * @param counter its host's; see {@link io.mirach.raft.ratis.disk.DiskCounters}
 * @param askersCounter the highest that it knows of the host that asks
 */
@NullMarked
public record Standing(LogPosition last, boolean witness, long counter, long askersCounter) {
    /** It cannot tell, and a rolling upgrade must not wait for it. */
    static final Standing OF_OLDER_RELEASE = new Standing(LogPosition.NONE, true, 0, 0);

    private static final int BYTES = 4 * Long.BYTES + 1;

    BytesValue encode() {
        ByteBuffer out = ByteBuffer.allocate(BYTES);
        out.putLong(last.term()).putLong(last.index()).put((byte) (witness ? 1 : 0));
        out.putLong(counter).putLong(askersCounter);
        return BytesValue.of(ByteString.copyFrom(out.flip()));
    }

    /** Ignores what later releases append. */
    static Standing decode(byte[] body) throws IOException {
        ByteBuffer in = BytesValue.parseFrom(body).getValue().asReadOnlyByteBuffer();
        if (in.remaining() < BYTES) {
            throw new ProtocolException("a standing of " + in.remaining() + " bytes");
        }
        return new Standing(
                new LogPosition(in.getLong(), in.getLong()),
                in.get() != 0,
                in.getLong(),
                in.getLong());
    }
}
