package io.mirach.server.metadata.alert;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.mirach.model.alert.AlertTarget;
import io.mirach.model.alert.MailSettings;
import io.mirach.protocol.Json;
import org.jspecify.annotations.NullMarked;

/** The two parts of a sealed alert target: the text to seal, and what views may show. Pure. */
@NullMarked
public final class SealedTargets {
    private static final String NO_URL = "https://sealed.invalid";

    private SealedTargets() {}

    /** A target without any stays unsealed, so that it still works when the key is lost. */
    public static boolean hasSecrets(AlertTarget target) {
        return target.mail().flatMap(MailSettings::password).isPresent()
                || target.webhookUrl().isPresent()
                || target.heartbeatUrl().isPresent();
    }

    public static AlertTarget withoutSecrets(AlertTarget target) {
        return new AlertTarget(
                target.name(),
                target.mail()
                        .map(
                                mail ->
                                        new MailSettings(
                                                mail.host(),
                                                mail.port(),
                                                mail.tls(),
                                                mail.from(),
                                                mail.to(),
                                                mail.user(),
                                                mail.password().map(any -> "sealed"))),
                target.webhookUrl().map(any -> NO_URL),
                target.heartbeatUrl().map(any -> NO_URL),
                target.caPem());
    }

    public static String text(AlertTarget target) {
        return Json.mapper().valueToTree(target).toString();
    }

    public static AlertTarget parse(String text) {
        try {
            return Json.mapper().readValue(text, AlertTarget.class);
        } catch (JsonProcessingException quotesTheSecrets) {
            throw new IllegalStateException("a sealed alert target cannot be read");
        }
    }
}
