/**
 * Clients of the native protocol that write and read single blocks, alone, in turn or together, and
 * go on when the volume was taken from them.
 */
package io.mirach.ops.chaos.workload.registers;
