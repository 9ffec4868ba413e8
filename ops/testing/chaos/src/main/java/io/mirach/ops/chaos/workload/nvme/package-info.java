/** A real Linux in QEMU as the NVMe/TCP host of a volume, with a path to each of two gateways. */
@NullMarked
package io.mirach.ops.chaos.workload.nvme;

import org.jspecify.annotations.NullMarked;
