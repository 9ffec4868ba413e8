/** How a node forms or joins a cluster, and the keys with which it does so. */
package io.mirach.server.node.forming;
