package io.mirach.model;

/** What a gateway tells a host of its path to a volume: NVMe's Asymmetric Namespace Access. */
public enum PathState {
    /** The gateway holds the host's attachment. */
    OPTIMIZED,
    /** It would take the attachment over; or it holds it, and does not hear the meta leader. */
    NON_OPTIMIZED,
    /** It cannot take the attachment over, or has just lost it. */
    INACCESSIBLE
}
