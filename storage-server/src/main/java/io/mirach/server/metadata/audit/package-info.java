/** The meta group's audit log, and the rules for what it records and keeps. Pure. */
@NullMarked
package io.mirach.server.metadata.audit;

import org.jspecify.annotations.NullMarked;
