/** What backup workers and the meta leader say to each other. It is not for other programs. */
@NullMarked
package io.mirach.admin.backup.work;

import org.jspecify.annotations.NullMarked;
