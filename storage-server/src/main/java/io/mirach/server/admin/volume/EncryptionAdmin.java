package io.mirach.server.admin.volume;

import io.mirach.admin.EncryptionView;
import io.mirach.model.Volume;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.cluster.BlockQueries;
import java.nio.ByteBuffer;

/** Tells whether volumes hold LUKS, by what is stored now. Blocks. */
public record EncryptionAdmin(MetaLeader leader, BlockQueries blockQueries) {
    public EncryptionView of(NamedVolume named) {
        return MetaLeader.byNewestMap(() -> of(named.in(leader.readyImage())));
    }

    private EncryptionView of(Volume volume) {
        return new EncryptionView(
                VolumeLuksHeader.find(volume.sizeBytes(), at -> piece(volume, at)));
    }

    private ByteBuffer piece(Volume volume, long offsetBytes) {
        return MetaLeader.join(
                blockQueries.peek(volume, offsetBytes, VolumeLuksHeader.PIECE_BYTES),
                MetaLeader.SURVEY_TIMEOUT_MS);
    }
}
