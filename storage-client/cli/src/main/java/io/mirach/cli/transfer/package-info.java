/** {@code mirach volume import} and {@code export}. */
@NullMarked
package io.mirach.cli.transfer;

import org.jspecify.annotations.NullMarked;
