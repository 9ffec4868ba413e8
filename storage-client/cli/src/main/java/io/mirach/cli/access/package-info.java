/** Commands about who has access: joining, users, tokens, the CA and the audit log. */
package io.mirach.cli.access;
