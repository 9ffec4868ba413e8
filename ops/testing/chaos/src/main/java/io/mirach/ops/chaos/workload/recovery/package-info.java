/** What a cluster holds beside the workload while it is recovered, and what must become of that. */
@NullMarked
package io.mirach.ops.chaos.workload.recovery;

import org.jspecify.annotations.NullMarked;
