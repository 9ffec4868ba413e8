/** Where a cluster sends its alerts. */
@NullMarked
package io.mirach.model.alert;

import org.jspecify.annotations.NullMarked;
