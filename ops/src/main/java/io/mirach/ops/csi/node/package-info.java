/** CSI's node service: connects disks, formats and mounts them. */
@NullMarked
package io.mirach.ops.csi.node;

import org.jspecify.annotations.NullMarked;
