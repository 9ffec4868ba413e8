/** The HTTP API's part about encrypted disks. */
@NullMarked
package io.mirach.admin.disk;

import org.jspecify.annotations.NullMarked;
