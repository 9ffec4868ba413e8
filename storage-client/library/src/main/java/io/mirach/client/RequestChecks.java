package io.mirach.client;

import io.mirach.client.cipher.SectorCipher;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** What a {@link VolumeSession} refuses before anything is sent. Thread-safe. */
@NullMarked
record RequestChecks(VolumeLife life, SessionState state) {
    /** Why a request is refused at once; empty if it may go on. */
    Optional<MirachException> refusal(
            long offsetBytes, long lengthBytes, long maxBytes, boolean isWrite) {
        Optional<MirachException> over = life.refusal();
        if (over.isPresent()) {
            return over;
        }
        if (isWrite && life.readOnly()) {
            return refused(ErrorCode.READ_ONLY, life.name() + " is read-only");
        }
        long sizeBytes = life.sizeBytes();
        // Written so that no sum can overflow.
        if (offsetBytes < 0 || lengthBytes < 0 || offsetBytes > sizeBytes - lengthBytes) {
            return refused(
                    ErrorCode.OUT_OF_RANGE,
                    offsetBytes + " + " + lengthBytes + " bytes of a volume of " + sizeBytes);
        }
        if (lengthBytes > maxBytes) {
            return refused(
                    ErrorCode.INVALID_ARGUMENT,
                    "a request of " + lengthBytes + " bytes; at most " + maxBytes);
        }
        if (isWrite && state.abandoned.isFull()) {
            return refused(
                    ErrorCode.TIMEOUT,
                    "writes that were not answered in time are still on their way, and hold "
                            + (AbandonedWrites.MAX_BYTES >> 20)
                            + " MiB");
        }
        if (state.isOverfull()) {
            return refused(
                    ErrorCode.BACK_PRESSURED,
                    "too many requests to volume " + life.name() + " already");
        }
        return Optional.empty();
    }

    /** Nodes cannot patch a part of an encrypted sector. */
    Optional<MirachException> partialSectors(long offsetBytes, long lengthBytes) {
        return life.cipher().isEmpty() || SectorCipher.isAligned(offsetBytes, lengthBytes)
                ? Optional.empty()
                : refused(
                        ErrorCode.INVALID_ARGUMENT,
                        life.name() + " is encrypted, and takes only whole sectors of 512 bytes");
    }

    static Optional<MirachException> refused(ErrorCode code, String detail) {
        return Optional.of(new MirachException(code, detail));
    }
}
