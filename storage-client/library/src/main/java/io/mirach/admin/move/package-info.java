/** The HTTP API's part about volumes that move. Not part of the client's API. */
@NullMarked
package io.mirach.admin.move;

import org.jspecify.annotations.NullMarked;
