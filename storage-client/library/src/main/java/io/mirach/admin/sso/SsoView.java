package io.mirach.admin.sso;

import io.mirach.model.trust.SsoSettings;
import java.util.Optional;

/**
 * The settings of single sign-on.
 *
 * @param settings null unless it is configured
 */
public record SsoView(Optional<SsoSettings> settings, boolean hasClientSecret) {}
