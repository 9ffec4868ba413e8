/** Status, health and advice. */
@NullMarked
package io.mirach.server.admin.health;

import org.jspecify.annotations.NullMarked;
