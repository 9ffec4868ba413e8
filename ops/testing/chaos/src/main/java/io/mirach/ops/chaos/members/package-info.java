/**
 * Groups whose members change in this process while their leaders are killed: {@code mirach chaos
 * members}.
 */
package io.mirach.ops.chaos.members;
