/**
 * What clients do to a cluster while it breaks. Here are those that use it over NBD: a bank,
 * SQLite, a journal and fio, which recover as guests do and judge what they find.
 */
package io.mirach.ops.chaos.workload;
