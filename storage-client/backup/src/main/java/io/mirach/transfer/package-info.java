/** Volumes from and to files and streams. */
package io.mirach.transfer;
