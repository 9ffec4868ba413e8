/**
 * Finds data dirs that serve badly, and keeps leadership away from them; see {@code
 * docs/internals/probation.md}.
 */
@NullMarked
package io.mirach.server.probation;

import org.jspecify.annotations.NullMarked;
