/**
 * What clients saw: calls with their times, registers' values, and the checker that says whether an
 * order exists that explains them all.
 */
package io.mirach.ops.chaos.history;
