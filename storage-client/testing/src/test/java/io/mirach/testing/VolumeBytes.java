package io.mirach.testing;

import io.mirach.client.VolumeIo;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;

/** All that a small volume holds. */
public final class VolumeBytes {
    private VolumeBytes() {}

    public static byte[] of(VolumeIo volume) {
        ByteBuf bytes = volume.read(0, (int) volume.sizeBytes()).join();
        try {
            return ByteBufUtil.getBytes(bytes);
        } finally {
            bytes.release();
        }
    }
}
