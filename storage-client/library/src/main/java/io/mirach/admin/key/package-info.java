/** The API's part about the master keys of encrypted projects. */
@NullMarked
package io.mirach.admin.key;

import org.jspecify.annotations.NullMarked;
