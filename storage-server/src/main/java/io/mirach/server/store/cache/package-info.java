/** Blocks that were read lately, in native memory, and the rule for records that are in memory. */
package io.mirach.server.store.cache;
