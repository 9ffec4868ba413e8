package io.mirach.backup.format;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.concurrent.atomic.AtomicLong;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/** AES-256-GCM for the frames of one object. Confined to one thread. */
final class FrameCipher {
    static final int TAG_BYTES = 16;

    private static final int NONCE_BYTES = 12;
    private static final int WARM_UP_MESSAGES = 20_000;
    private static final long WARM_UP_AFTER_BYTES = 4 << 20;
    private static final AtomicLong HANDLED_BYTES = new AtomicLong();

    private final SecretKeySpec key;
    private final Cipher cipher;

    FrameCipher(byte[] key) {
        this.key = new SecretKeySpec(key, "AES");
        try {
            cipher = Cipher.getInstance("AES/GCM/NoPadding");
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every Java has AES-GCM", e);
        }
    }

    void seal(int frame, boolean last, ByteBuffer plain, ByteBuffer into) {
        run(Cipher.ENCRYPT_MODE, frame, last, plain, into);
    }

    /** False if it is not what was sealed. */
    boolean open(int frame, boolean last, ByteBuffer sealed, ByteBuffer into) {
        return run(Cipher.DECRYPT_MODE, frame, last, sealed, into);
    }

    private boolean run(int mode, int frame, boolean last, ByteBuffer from, ByteBuffer into) {
        long before = HANDLED_BYTES.getAndAdd(from.remaining());
        if (before < WARM_UP_AFTER_BYTES && before + from.remaining() >= WARM_UP_AFTER_BYTES) {
            warmUp();
        }
        byte[] nonce = ByteBuffer.allocate(NONCE_BYTES).putLong(frame).putInt(last ? 1 : 0).array();
        try {
            cipher.init(mode, key, new GCMParameterSpec(TAG_BYTES * Byte.SIZE, nonce));
            int length =
                    cipher.doFinal(
                            from.array(),
                            from.arrayOffset() + from.position(),
                            from.remaining(),
                            into.array(),
                            into.arrayOffset() + into.position());
            into.position(into.position() + length);
            return true;
        } catch (AEADBadTagException e) {
            return false;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("AES-GCM refused a frame", e);
        }
    }

    /**
     * Java uses the processor's AES and carry-less multiplication only in methods that were called
     * many thousand times. With whole frames, that takes gigabytes.
     */
    private static void warmUp() {
        FrameCipher cipher = new FrameCipher(new byte[32]);
        ByteBuffer plain = ByteBuffer.allocate(100);
        ByteBuffer sealed = ByteBuffer.allocate(plain.capacity() + TAG_BYTES);
        for (int i = 0; i < WARM_UP_MESSAGES; i++) {
            cipher.seal(i, false, plain.clear(), sealed.clear());
            cipher.open(i, false, sealed.flip(), plain.clear());
        }
    }
}
