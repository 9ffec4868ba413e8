/** The admin API's part about alerts. */
@NullMarked
package io.mirach.server.admin.alert;

import org.jspecify.annotations.NullMarked;
