/** Gateways, their exports, and attachments. */
@NullMarked
package io.mirach.server.admin.gateway;

import org.jspecify.annotations.NullMarked;
