/** Commands for volumes, snapshots, projects and attachments. */
package io.mirach.cli.volume;
