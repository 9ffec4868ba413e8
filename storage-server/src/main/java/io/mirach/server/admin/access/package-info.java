/** Who may do what: projects, grants, closing a cluster, and the audit log. */
@NullMarked
package io.mirach.server.admin.access;

import org.jspecify.annotations.NullMarked;
