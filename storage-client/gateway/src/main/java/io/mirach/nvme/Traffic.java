package io.mirach.nvme;

import java.util.concurrent.atomic.LongAdder;

/** What a host has asked of a subsystem since this gateway began, for its health log. */
final class Traffic {
    final LongAdder reads = new LongAdder();
    final LongAdder readBytes = new LongAdder();
    final LongAdder writes = new LongAdder();
    final LongAdder writtenBytes = new LongAdder();
    final LongAdder mediaErrors = new LongAdder();
}
