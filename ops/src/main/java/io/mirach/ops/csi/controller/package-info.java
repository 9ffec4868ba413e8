/** CSI's controller service: gives the cluster orders, and keeps nothing. */
@NullMarked
package io.mirach.ops.csi.controller;

import org.jspecify.annotations.NullMarked;
