package io.mirach.admin.access;

/**
 * What an NBD client needs beside its key; in PEM.
 *
 * @param authority by which it recognises gateways
 */
public record ClientView(String certificate, String authority) {}
