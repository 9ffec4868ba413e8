package io.mirach.protocol;

/**
 * What {@link FrameDecoder} fires as a user event in place of a frame whose body it was told to
 * skip. The connection stays usable.
 */
public record SkippedFrame(int opcode, long requestId) {}
