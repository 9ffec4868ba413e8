/** Checks an installation against the sums that {@code ops/package} put into it. */
package io.mirach.ops.install;
