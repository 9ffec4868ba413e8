package io.mirach.model.trust;

import io.mirach.model.HasDefault;
import io.mirach.model.Printable;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * An OpenID Connect provider, and which of its users get which roles.
 *
 * @param issuer an https URL, exactly as the provider's ID tokens have it
 * @param clientId of this cluster at the provider
 * @param caPem the only certificates to trust for the provider; without it, the nodes' system CAs
 * @param scopes to request besides openid
 * @param nameClaim has the user's name; preferred_username if it is left out
 * @param groupsClaim has the user's groups; groups if it is left out
 * @param acr unless it is empty, a login needs one of these authentication context classes
 * @param amr unless it is empty, a login needs one of these authentication methods
 * @param rules the first that names one of the user's groups applies
 */
@NullMarked
public record SsoSettings(
        String issuer,
        String clientId,
        Optional<String> caPem,
        @HasDefault List<String> scopes,
        @HasDefault String nameClaim,
        @HasDefault String groupsClaim,
        @HasDefault List<String> acr,
        @HasDefault List<String> amr,
        List<SsoRule> rules) {
    public static final String NAME_CLAIM = "preferred_username";
    public static final String GROUPS_CLAIM = "groups";
    private static final int MAX_CA_CHARS = 32 << 10;
    private static final int MAX_CHARS = 512;
    private static final int MAX_WORDS = 16;
    private static final int MAX_RULES = 1000;
    // RFC 6749, 3.3. Requests separate them by spaces.
    private static final Pattern WORD = Pattern.compile("[!#-\\[\\]-~]{1,256}");

    public SsoSettings {
        checkIssuer(issuer);
        checkText("clientId", clientId);
        if (caPem.filter(pem -> pem.length() > MAX_CA_CHARS).isPresent()) {
            throw new IllegalArgumentException(
                    "the CA has at most " + MAX_CA_CHARS + " characters");
        }
        scopes = words("scopes", scopes);
        nameClaim = Objects.requireNonNullElse(nameClaim, NAME_CLAIM);
        checkText("nameClaim", nameClaim);
        groupsClaim = Objects.requireNonNullElse(groupsClaim, GROUPS_CLAIM);
        checkText("groupsClaim", groupsClaim);
        acr = words("acr", acr);
        amr = words("amr", amr);
        rules = List.copyOf(Objects.requireNonNull(rules, "rules"));
        if (rules.isEmpty() || rules.size() > MAX_RULES) {
            throw new IllegalArgumentException("give 1 to " + MAX_RULES + " rules");
        }
        if (rules.stream().map(SsoRule::group).distinct().count() < rules.size()) {
            throw new IllegalArgumentException("a group has two rules, but a user has one role");
        }
    }

    /** Fails with IllegalArgumentException unless it is a short line, and not empty. */
    public static void checkText(String field, String text) {
        Printable.check(field, Objects.requireNonNull(text, field), MAX_CHARS);
        if (text.isBlank()) {
            throw new IllegalArgumentException(field + " is empty");
        }
    }

    private static void checkIssuer(String issuer) {
        checkText("issuer", issuer);
        try {
            URI url = new URI(issuer);
            if (isHttps(url) && url.getRawQuery() == null) {
                return;
            }
        } catch (URISyntaxException e) {
            throw new IllegalArgumentException("the issuer is no URL: " + e.getReason(), e);
        }
        throw new IllegalArgumentException("the issuer needs the form https://HOST[:PORT][/PATH]");
    }

    /** Whether it has the form {@code https://HOST[:PORT][/PATH][?QUERY]}. */
    public static boolean isHttps(URI url) {
        return "https".equals(url.getScheme())
                && url.getHost() != null
                && url.getPort() != 0
                && url.getPort() <= 65_535
                && url.getRawUserInfo() == null
                && url.getRawFragment() == null;
    }

    private static List<String> words(String field, @Nullable List<String> given) {
        List<String> words = given == null ? List.of() : List.copyOf(given);
        if (words.size() > MAX_WORDS || !words.stream().allMatch(WORD.asMatchPredicate())) {
            throw new IllegalArgumentException(
                    field + " takes up to " + MAX_WORDS + " values in ASCII, without spaces");
        }
        return words;
    }

    public Optional<SsoRule> ruleFor(Collection<?> groups) {
        return rules.stream().filter(rule -> groups.contains(rule.group())).findFirst();
    }

    /** The projects that have to exist for as long as these settings do. */
    public List<String> namedProjects() {
        return rules.stream().flatMap(rule -> rule.project().stream()).distinct().toList();
    }

    @Override
    public String toString() {
        return "%s, client %s, acr %s, amr %s, rules %s"
                .formatted(issuer, clientId, acr, amr, rules);
    }
}
