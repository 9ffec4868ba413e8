package io.mirach.admin.alert;

import io.mirach.model.alert.AlertTarget;
import io.mirach.tls.Pem;
import java.util.Objects;
import java.util.Optional;

/**
 * A new alert target.
 *
 * @param replace whether it may replace another one of the same name. Nothing of that one is kept,
 *     so a new server never gets the old password.
 */
public record AddAlertRequest(AlertTarget target, Optional<Boolean> replace) {
    public AddAlertRequest {
        Objects.requireNonNull(target, "target");
        if (target.caPem().filter(pem -> Pem.certificates(pem).isEmpty()).isPresent()) {
            throw new IllegalArgumentException("the CA has no certificate in PEM");
        }
    }
}
