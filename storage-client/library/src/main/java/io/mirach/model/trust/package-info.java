/**
 * Who is who in a cluster, and who may do what. {@code docs/internals/security.md} has the reasons.
 */
package io.mirach.model.trust;
