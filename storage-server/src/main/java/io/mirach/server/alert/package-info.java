/** Sends changes of health by mail and to webhooks; see {@code docs/internals/alerts.md}. */
@NullMarked
package io.mirach.server.alert;

import org.jspecify.annotations.NullMarked;
