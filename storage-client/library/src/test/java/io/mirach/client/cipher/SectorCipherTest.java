package io.mirach.client.cipher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.amazon.corretto.crypto.provider.AmazonCorrettoCryptoProvider;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Random;
import javax.crypto.Cipher;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Test;

class SectorCipherTest {
    // Vector 10 of IEEE 1619-2007.
    private static final byte[] KEY =
            HexFormat.of()
                    .parseHex(
                            "2718281828459045235360287471352662497757247093699959574966967627"
                                    + "3141592653589793238462643383279502884197169399375105820974944592");
    private final SectorCipher cipher = new SectorCipher(KEY);

    private static byte[] taken(ByteBuf result) {
        byte[] bytes = ByteBufUtil.getBytes(result);
        result.release();
        return bytes;
    }

    private byte[] encrypt(long offsetBytes, byte[] plain) {
        return taken(
                cipher.encrypt(
                        offsetBytes,
                        Unpooled.wrappedBuffer(plain).asReadOnly(),
                        ByteBufAllocator.DEFAULT));
    }

    private byte[] decrypt(long offsetBytes, byte[] stored) {
        return taken(
                cipher.decrypt(
                        offsetBytes, Unpooled.wrappedBuffer(stored), ByteBufAllocator.DEFAULT));
    }

    @Test
    void aSectorEncryptsAsTheStandardSays() {
        byte[] plain = new byte[512];
        for (int i = 0; i < plain.length; i++) {
            plain[i] = (byte) i;
        }
        assertThat(HexFormat.of().formatHex(encrypt(0xff * 512L, plain)))
                .startsWith("1c3b3a102f770386e4836c99e370cf9bea00803f5e482357a4ae12d414a3e63b");
    }

    @Test
    void sectorsAreIndependentAndZeroesStay() {
        byte[] plain = new byte[4096];
        new Random(1).nextBytes(plain);
        Arrays.fill(plain, 1024, 1536, (byte) 0);
        // Sector numbers beyond 32 bits.
        long at = 1L << 45;
        byte[] stored = encrypt(at, plain);

        assertThat(Arrays.copyOfRange(stored, 1024, 1536)).containsOnly(0);
        assertThat(decrypt(at, stored)).isEqualTo(plain);
        assertThat(decrypt(at + 3584, Arrays.copyOfRange(stored, 3584, 4096)))
                .isEqualTo(Arrays.copyOfRange(plain, 3584, 4096));
        assertThat(encrypt(0, plain)).isNotEqualTo(stored);
    }

    @Test
    void aSectorIsWrittenAndReadInAnyOrder() {
        // As a superblock: only its first sector has data.
        byte[] plain = new byte[4096];
        plain[0] = 1;
        byte[] stored = encrypt(0, plain);
        Random random = new Random(1);

        for (int i = 0; i < 50; i++) {
            if (random.nextBoolean()) {
                assertThat(encrypt(0, plain)).isEqualTo(stored);
            } else {
                assertThat(decrypt(0, stored)).isEqualTo(plain);
            }
        }
    }

    @Test
    void aCloneWritesTheSectorThatItsParentJustWrote() {
        byte[] plain = new byte[512];
        plain[0] = 1;
        SectorCipher clone = new SectorCipher(KEY.clone());

        byte[] stored = encrypt(0, plain);

        assertThat(taken(clone.encrypt(0, Unpooled.wrappedBuffer(plain), ByteBufAllocator.DEFAULT)))
                .isEqualTo(stored);
    }

    @Test
    void whatWouldEncryptToZeroesIsRefused() throws Exception {
        Cipher bare =
                Cipher.getInstance("AES/XTS/NoPadding", AmazonCorrettoCryptoProvider.INSTANCE);
        bare.init(
                Cipher.DECRYPT_MODE,
                new SecretKeySpec(KEY, "AES"),
                new IvParameterSpec(new byte[16]));
        byte[] unlucky = bare.doFinal(new byte[512]);

        assertThatThrownBy(() -> encrypt(0, unlucky))
                .isInstanceOfSatisfying(
                        MirachException.class,
                        e -> assertThat(e.code()).isEqualTo(ErrorCode.INVALID_ARGUMENT));
    }
}
