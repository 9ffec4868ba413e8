/**
 * What strikes a cluster: each {@link io.mirach.ops.chaos.fault.Fault} breaks something and repairs
 * it again. {@link io.mirach.ops.chaos.fault.Faults} lists them all.
 */
package io.mirach.ops.chaos.fault;
