package io.mirach.admin.sso;

/** Whether users can log in by single sign-on. */
public record SsoOfferView(boolean offered) {}
