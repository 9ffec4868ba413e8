/** What the servers of NBD and NVMe/TCP share: memory for payloads, and sockets. */
@NullMarked
package io.mirach.serving;

import org.jspecify.annotations.NullMarked;
