/** The admin API's part about the master keys of encrypted projects. */
@NullMarked
package io.mirach.server.admin.key;

import org.jspecify.annotations.NullMarked;
