/** The API's part about volumes that a recovery has left in doubt. */
@NullMarked
package io.mirach.admin.doubt;

import org.jspecify.annotations.NullMarked;
