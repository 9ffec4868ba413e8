/**
 * Requests and views of the API's part about who has access, and {@link
 * io.mirach.admin.access.AccessClient}.
 */
package io.mirach.admin.access;
