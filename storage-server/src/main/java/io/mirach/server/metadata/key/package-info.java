/** The master keys of encrypted projects: their records, which know no command. */
@NullMarked
package io.mirach.server.metadata.key;

import org.jspecify.annotations.NullMarked;
