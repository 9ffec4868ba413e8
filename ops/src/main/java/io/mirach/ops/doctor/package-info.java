/**
 * {@code mirach doctor}: checks of a machine, and the support bundle. See docs/troubleshooting.md.
 */
@NullMarked
package io.mirach.ops.doctor;

import org.jspecify.annotations.NullMarked;
