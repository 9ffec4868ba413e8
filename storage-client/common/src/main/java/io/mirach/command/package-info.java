/** What a module needs to add commands to {@code mirach}. */
@NullMarked
package io.mirach.command;

import org.jspecify.annotations.NullMarked;
