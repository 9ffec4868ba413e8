/** Commands that give this host a disk, and take it away. */
@NullMarked
package io.mirach.cli.host;

import org.jspecify.annotations.NullMarked;
