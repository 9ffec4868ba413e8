/**
 * An NBD client for benchmarks, the fault harness and tests: {@link
 * io.mirach.nbd.client.NbdConnection} keeps many requests outstanding, {@link
 * io.mirach.nbd.client.NbdClient} waits for each.
 */
package io.mirach.nbd.client;
