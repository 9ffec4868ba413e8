/** What all requests share: callers, connectors, bodies, conditions, pages and forwarding. */
@NullMarked
package io.mirach.server.admin.http;

import org.jspecify.annotations.NullMarked;
