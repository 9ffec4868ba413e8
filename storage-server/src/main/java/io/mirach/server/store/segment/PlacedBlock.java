package io.mirach.server.store.segment;

import io.mirach.model.LayerId;
import io.mirach.server.store.format.LoggedBlock;

/**
 * A block that lies in a segment.
 *
 * @param index of its data in the buffer that it is read into
 */
public record PlacedBlock(LayerId layer, long block, LoggedBlock place, int index) {}
