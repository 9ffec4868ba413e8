/** Runs other programs and replaces files, for all parts of Mirach. */
@NullMarked
package io.mirach.os;

import org.jspecify.annotations.NullMarked;
