/** Blocks that were read lately, in native memory, so that the next read needs no RocksDB. */
package io.mirach.server.store.cache;
