package io.mirach.raft;

/**
 * What a recovery would get from a lost replica: its state, and the readable entries that follow.
 *
 * @param last the position of the state after those entries
 * @param appliedIndex how far the replica had applied its log before it was lost; -1 if unknown
 * @param mixed see {@link ReplicatedStateMachine#isMixed}
 */
public record Salvage(LogPosition last, long appliedIndex, boolean mixed) {}
