/**
 * The CA, the audit log's way out, and the checks on the data path. The meta group's state is in
 * {@code metadata}.
 */
package io.mirach.server.security;
