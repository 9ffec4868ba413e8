/**
 * What a run starts and can break: nodes and gateways as processes of their own, their networks,
 * disks and clocks, and the volumes that are mounted here.
 */
package io.mirach.ops.chaos.cluster;
