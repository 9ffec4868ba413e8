package io.mirach.admin.access;

/**
 * Logs one browser in as the caller, at {@code /#/login?code=CODE} of any node.
 *
 * @param validForMs from now on
 */
public record LoginLinkView(String code, long validForMs) {}
