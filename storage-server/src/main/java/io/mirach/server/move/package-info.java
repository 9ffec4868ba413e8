/**
 * Moves slots between placement groups: {@code MoveDriver} on the meta leader, {@code MoveWorker}
 * on the leaders of the groups.
 */
@NullMarked
package io.mirach.server.move;

import org.jspecify.annotations.NullMarked;
