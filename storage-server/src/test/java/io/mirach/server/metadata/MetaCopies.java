package io.mirach.server.metadata;

import io.mirach.server.store.MetaStore;
import io.netty.buffer.Unpooled;
import java.util.Iterator;
import java.util.Map;

/** The meta group's state as it is stored and sent, for tests in other packages. */
public final class MetaCopies {
    private MetaCopies() {}

    /** As it arrives at another replica. */
    public static MetaStateCopy inPieces(MetaStateCopy copy, int pieceBytes) {
        MetaStateCopy.Encoder encoder = new MetaStateCopy.Encoder(copy);
        MetaStateCopy.Decoder decoder = new MetaStateCopy.Decoder();
        while (encoder.hasNext()) {
            decoder.add(Unpooled.wrappedBuffer(encoder.next(pieceBytes)));
        }
        return decoder.end(copy.position());
    }

    public static MetaState read(MetaStore store) {
        return MetaRecords.load(store);
    }

    public static Iterator<Map.Entry<String, byte[]>> records(MetaState state) {
        return MetaRecords.all(state);
    }
}
