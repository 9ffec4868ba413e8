/** The HTTP API's part about alerts. */
@NullMarked
package io.mirach.admin.alert;

import org.jspecify.annotations.NullMarked;
