/**
 * A volume is written while snapshots of it are taken, cloned, rolled back and deleted; each must
 * be what the volume held at one moment.
 */
package io.mirach.ops.chaos.workload.snapshots;
