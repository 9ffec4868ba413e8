/** The meta leader as one caller sees it: what every subject of the API reads and changes. */
@NullMarked
package io.mirach.server.admin.leader;

import org.jspecify.annotations.NullMarked;
