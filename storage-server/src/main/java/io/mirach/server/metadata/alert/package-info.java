/** What the meta group keeps about alerts. It knows no command. */
@NullMarked
package io.mirach.server.metadata.alert;

import org.jspecify.annotations.NullMarked;
