/** Recovery of the meta group: who survived, which generation counts, and what the map missed. */
@NullMarked
package io.mirach.server.recovery;

import org.jspecify.annotations.NullMarked;
