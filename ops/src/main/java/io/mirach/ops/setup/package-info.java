/**
 * {@code mirach setup}, {@code join}, {@code backup setup} and {@code reset}. They keep no record
 * of their progress: each step looks at the machine or the cluster, and does what is missing.
 */
@NullMarked
package io.mirach.ops.setup;

import org.jspecify.annotations.NullMarked;
