/** Commands for the cluster: its state, nodes, placement groups and gateways. */
package io.mirach.cli.cluster;
