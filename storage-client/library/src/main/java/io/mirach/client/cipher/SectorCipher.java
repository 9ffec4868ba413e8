package io.mirach.client.cipher;

import com.amazon.corretto.crypto.provider.AmazonCorrettoCryptoProvider;
import io.mirach.model.VolumeKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.util.concurrent.FastThreadLocal;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import javax.crypto.Cipher;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * AES-256-XTS (IEEE 1619) in sectors of 512 bytes, with the sector's number as the tweak. That is
 * dm-crypt's {@code aes-xts-plain64}, except that a sector of zeroes stays as it is, so that holes
 * work. Thread-safe.
 */
public final class SectorCipher {
    private static final int SECTOR_BYTES = VolumeKey.SECTOR_BYTES;
    private static final String TRANSFORMATION = "AES/XTS/NoPadding";
    private static final byte[] ZEROES = new byte[SECTOR_BYTES];
    private static final FastThreadLocal<Workspace> WORKSPACES =
            new FastThreadLocal<>() {
                @Override
                protected Workspace initialValue() {
                    return new Workspace();
                }
            };

    private static final class Workspace {
        private final ByteBuffer tweak = ByteBuffer.allocate(16).order(ByteOrder.LITTLE_ENDIAN);
        private final byte[] in = new byte[SECTOR_BYTES];
        private final byte[] out = new byte[SECTOR_BYTES];
        private @Nullable Cipher cipher;

        Cipher cipherFor(int mode, SecretKeySpec key, long sector) throws GeneralSecurityException {
            // An instance refuses its previous key and tweak, but guests rewrite sectors.
            if (cipher == null || sector == tweak.getLong(0)) {
                cipher = Cipher.getInstance(TRANSFORMATION, AmazonCorrettoCryptoProvider.INSTANCE);
            }
            cipher.init(mode, key, new IvParameterSpec(tweak.putLong(0, sector).array()));
            return cipher;
        }
    }

    private final SecretKeySpec key;

    /** Blocks while it loads the provider. Fails with INVALID_CONFIG if that is missing. */
    public SectorCipher(byte[] key) {
        if (key.length != VolumeKey.BYTES) {
            throw new IllegalArgumentException("a data key of " + key.length + " bytes");
        }
        this.key = new SecretKeySpec(key, "AES");
        try {
            AmazonCorrettoCryptoProvider.INSTANCE.assertHealthy();
        } catch (RuntimeException | LinkageError e) {
            throw new MirachException(
                            ErrorCode.INVALID_CONFIG,
                            "encrypted volumes need the Amazon Corretto Crypto Provider: " + e,
                            e)
                    .withRemedy("see docs/java-client.md");
        }
    }

    /** Borrows {@code plain}, which has whole sectors. The caller owns the result. */
    public ByteBuf encrypt(long offsetBytes, ByteBuf plain, ByteBufAllocator allocator) {
        return convert(Cipher.ENCRYPT_MODE, offsetBytes, plain, allocator);
    }

    /** The reverse of {@link #encrypt}. */
    public ByteBuf decrypt(long offsetBytes, ByteBuf stored, ByteBufAllocator allocator) {
        return convert(Cipher.DECRYPT_MODE, offsetBytes, stored, allocator);
    }

    public static boolean isAligned(long offsetBytes, long lengthBytes) {
        return ((offsetBytes | lengthBytes) & (SECTOR_BYTES - 1)) == 0;
    }

    // A copy: the caller's buffer may be shared, or read-only.
    private ByteBuf convert(int mode, long offsetBytes, ByteBuf from, ByteBufAllocator allocator) {
        int lengthBytes = from.readableBytes();
        if (!isAligned(offsetBytes, lengthBytes)) {
            throw new IllegalArgumentException(lengthBytes + " bytes at " + offsetBytes);
        }
        Workspace work = WORKSPACES.get();
        ByteBuf to = allocator.directBuffer(lengthBytes, lengthBytes);
        try {
            for (int at = 0; at < lengthBytes; at += SECTOR_BYTES) {
                from.getBytes(from.readerIndex() + at, work.in);
                to.writeBytes(
                        Arrays.equals(work.in, ZEROES)
                                ? ZEROES
                                : convert(mode, (offsetBytes + at) / SECTOR_BYTES, work));
            }
            return to.retain();
        } catch (GeneralSecurityException e) {
            throw new MirachException(ErrorCode.INTERNAL, "AES-XTS failed: " + e, e);
        } finally {
            to.release();
        }
    }

    private byte[] convert(int mode, long sector, Workspace work) throws GeneralSecurityException {
        work.cipherFor(mode, key, sector).doFinal(work.in, 0, SECTOR_BYTES, work.out);
        if (mode == Cipher.ENCRYPT_MODE && Arrays.equals(work.out, ZEROES)) {
            // It would read as zeroes. Only somebody who has the key can find such a sector.
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT, "sector " + sector + " encrypts to zeroes");
        }
        return work.out;
    }
}
