package io.mirach.raft.ratis;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteOutput;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/** Gets at the bytes of a {@link ByteString} without a copy, where it is one array. */
final class EntryBytes extends ByteOutput {
    private ByteBuffer bytes;
    private boolean inPieces;

    private EntryBytes() {}

    /** The bytes of {@code content}; not to be changed. */
    static ByteBuffer of(ByteString content) throws IOException {
        EntryBytes output = new EntryBytes();
        UnsafeByteOperations.unsafeWriteTo(content, output);
        if (output.inPieces) {
            // A rope of several arrays: one copy, once, is cheaper than views across pieces.
            return ByteBuffer.wrap(content.toByteArray());
        }
        return output.bytes == null ? ByteBuffer.allocate(0) : output.bytes;
    }

    private void add(ByteBuffer piece) {
        inPieces |= bytes != null;
        bytes = piece;
    }

    @Override
    public void write(byte value) {
        inPieces = true;
    }

    @Override
    public void write(byte[] value, int offset, int length) {
        // The callee may not keep the array.
        inPieces = true;
    }

    @Override
    public void writeLazy(byte[] value, int offset, int length) {
        add(ByteBuffer.wrap(value, offset, length).slice());
    }

    @Override
    public void write(ByteBuffer value) {
        inPieces = true;
    }

    @Override
    public void writeLazy(ByteBuffer value) {
        add(value.slice());
    }

    /** Read-only views of the commands in an entry's content. */
    static List<ByteBuf> commands(ByteString content) {
        try {
            return EntryFormat.decode(Unpooled.wrappedBuffer(of(content)).asReadOnly());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
