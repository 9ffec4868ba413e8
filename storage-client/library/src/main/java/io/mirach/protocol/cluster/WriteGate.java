package io.mirach.protocol.cluster;

/** What a disk's free space means for new writes to its placement groups. */
public enum WriteGate {
    OPEN,
    /** Space is being freed: writes get BACK_PRESSURED, and clients retry them. */
    WAIT,
    /** Too little can be freed: writes get NO_SPACE. */
    FULL;

    public WriteGate orStricter(WriteGate other) {
        return compareTo(other) >= 0 ? this : other;
    }
}
