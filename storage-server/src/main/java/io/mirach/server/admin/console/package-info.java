/** What a browser needs besides the API: the console's files, login links and sessions. */
@NullMarked
package io.mirach.server.admin.console;

import org.jspecify.annotations.NullMarked;
