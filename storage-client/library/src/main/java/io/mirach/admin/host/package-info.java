/** What the admin API's part about host orders has beyond the released records. */
@NullMarked
package io.mirach.admin.host;

import org.jspecify.annotations.NullMarked;
