/** The admin API's part about host mappings. */
@NullMarked
package io.mirach.admin.host;

import org.jspecify.annotations.NullMarked;
