/**
 * An NVMe/TCP host for benchmarks and tests. It does what Linux's driver does, and shares no code
 * or constant with the target in {@code io.mirach.nvme}: so each checks the other.
 */
@NullMarked
package io.mirach.bench.nvme;

import org.jspecify.annotations.NullMarked;
