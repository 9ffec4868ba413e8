/** The key officer's commands. They reach wrapping keys directly, with the officer's own login. */
@NullMarked
package io.mirach.cli.key;

import org.jspecify.annotations.NullMarked;
