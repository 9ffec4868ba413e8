/** Volumes, with their snapshots, clones and the trash. */
@NullMarked
package io.mirach.server.admin.volume;

import org.jspecify.annotations.NullMarked;
