/** The commands of the CSI driver for Kubernetes; see docs/internals/csi.md. */
@NullMarked
package io.mirach.ops.csi;

import org.jspecify.annotations.NullMarked;
