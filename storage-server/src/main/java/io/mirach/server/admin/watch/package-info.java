/** The admin API's part for those who keep watching: searches, figures and trees. */
@NullMarked
package io.mirach.server.admin.watch;

import org.jspecify.annotations.NullMarked;
