/** Describes the table of routes and its records in OpenAPI 3.1. */
@NullMarked
package io.mirach.server.admin.openapi;

import org.jspecify.annotations.NullMarked;
