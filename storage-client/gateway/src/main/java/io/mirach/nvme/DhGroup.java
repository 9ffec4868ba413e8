package io.mirach.nvme;

import java.math.BigInteger;
import java.util.Arrays;

/** The Diffie-Hellman groups of RFC 7919, the cheapest first. Their generator is 2. */
enum DhGroup {
    FFDHE2048(1, 2048, 560_316),
    FFDHE3072(2, 3072, 2_625_351),
    FFDHE4096(3, 4096, 5_736_041),
    FFDHE6144(4, 6144, 15_705_020),
    FFDHE8192(5, 8192, 10_965_728);

    /** NVMe's number. */
    final int id;

    final int bytes;
    final BigInteger prime;

    /** Appendix A defines p = 2^b - 2^(b-64) + (floor(2^(b-130) * e) + offset) * 2^64 - 1. */
    DhGroup(int id, int bits, int offset) {
        this.id = id;
        this.bytes = bits / 8;
        // The series of e, with 130 spare bits for the rounding errors.
        BigInteger e = BigInteger.ZERO;
        BigInteger term = BigInteger.TWO.pow(bits);
        for (int n = 1; term.signum() > 0; n++) {
            e = e.add(term);
            term = term.divide(BigInteger.valueOf(n));
        }
        this.prime =
                BigInteger.TWO
                        .pow(bits)
                        .subtract(BigInteger.TWO.pow(bits - 64))
                        .add(e.shiftRight(130).add(BigInteger.valueOf(offset)).shiftLeft(64))
                        .subtract(BigInteger.ONE);
    }

    /** False for values that would make the shared key predictable. */
    boolean accepts(BigInteger value) {
        return value.compareTo(BigInteger.ONE) > 0
                && value.add(BigInteger.ONE).compareTo(prime) < 0;
    }

    /** Big-endian, and padded to the prime's length. */
    byte[] power(BigInteger base, BigInteger exponent) {
        return Arrays.copyOfRange(
                base.modPow(exponent, prime).setBit(8 * bytes).toByteArray(), 1, 1 + bytes);
    }
}
