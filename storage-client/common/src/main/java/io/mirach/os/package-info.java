/**
 * Asks the operating system, for all parts of Mirach: programs, files, users, and calls that may
 * hang.
 */
@NullMarked
package io.mirach.os;

import org.jspecify.annotations.NullMarked;
