package io.mirach.key;

import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.security.SecureRandom;
import java.util.HexFormat;

/** What both kinds of wrapping keys have in common. */
final class KeyBytes {
    private static final SecureRandom RANDOM = new SecureRandom();

    private KeyBytes() {}

    static byte[] random(int lengthBytes) {
        byte[] bytes = new byte[lengthBytes];
        RANDOM.nextBytes(bytes);
        return bytes;
    }

    static String randomHex(int lengthBytes) {
        return HexFormat.of().formatHex(random(lengthBytes));
    }

    static String checkOf(byte[] plain) {
        return WrappedKey.checkOf(HexFormat.of().formatHex(plain));
    }

    static byte[] checked(WrappedKey wrapped, byte[] plain) {
        if (!checkOf(plain).equals(wrapped.check())) {
            throw wrongKey("key " + wrapped.key() + " unwraps to something else than was wrapped");
        }
        return plain;
    }

    static MirachException wrongKey(String why) {
        return new MirachException(ErrorCode.NO_SUCH_KEY, why)
                .withRemedy(
                        "unless the key was shredded, bring its newest copy here: see docs/keys.md");
    }
}
