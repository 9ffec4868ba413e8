package io.mirach.server.admin.console;

import io.mirach.model.trust.Sha256;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.GZIPOutputStream;

/** A file of the console or of a WebJar, ready to be sent. Immutable. */
final class ConsoleFile {
    private static final Map<String, String> TYPES =
            Map.of(
                    "html", "text/html;charset=utf-8",
                    "js", "text/javascript;charset=utf-8",
                    "css", "text/css;charset=utf-8",
                    "svg", "image/svg+xml");
    private static final String NAME = "((?:/[\\w-]+){1,8}(?:\\.\\w+)?\\.(?:js|css|svg))";
    private static final Pattern OWN = Pattern.compile("/console" + NAME);
    private static final Pattern LIBRARY = Pattern.compile("/webjars/([\\w-]+)" + NAME);
    private static final Pattern IMPORT_MAP =
            Pattern.compile("(?s)<script type=\"importmap\">(.*?)</script>");

    final String type;
    final String entityTag;
    final String securityPolicy;
    private final byte[] plain;
    private final byte[] packed;

    private ConsoleFile(String resource, byte[] content) throws IOException {
        type = Objects.requireNonNull(TYPES.get(resource.substring(resource.lastIndexOf('.') + 1)));
        // Weak, since it stands for both encodings.
        entityTag = "W/\"" + Sha256.of(content) + "\"";
        securityPolicy = policyOf(new String(content, StandardCharsets.UTF_8));
        plain = content;
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (OutputStream gzip = new GZIPOutputStream(bytes)) {
            gzip.write(content);
        }
        packed = bytes.toByteArray();
    }

    /** Reads what the path of a request names, from the class path. */
    static Optional<ConsoleFile> at(String path) throws IOException {
        if (path.equals("/")) {
            return read("/console/index.html");
        }
        if (OWN.matcher(path).matches()) {
            return read(path);
        }
        Matcher library = LIBRARY.matcher(path);
        return library.matches() ? ofWebJar(library.group(1), library.group(2)) : Optional.empty();
    }

    /** Paths leave the version out, so that only the pom names it. */
    private static Optional<ConsoleFile> ofWebJar(String name, String file) throws IOException {
        Properties pom = new Properties();
        try (InputStream in =
                ConsoleFile.class.getResourceAsStream(
                        "/META-INF/maven/org.webjars.npm/" + name + "/pom.properties")) {
            if (in == null) {
                return Optional.empty();
            }
            pom.load(in);
        }
        return read(
                "/META-INF/resources/webjars/" + name + "/" + pom.getProperty("version") + file);
    }

    private static Optional<ConsoleFile> read(String resource) throws IOException {
        try (InputStream in = ConsoleFile.class.getResourceAsStream(resource)) {
            return in == null
                    ? Optional.empty()
                    : Optional.of(new ConsoleFile(resource, in.readAllBytes()));
        }
    }

    /** Browsers take an import map only inline. With Trusted Types, no string can become markup. */
    private static String policyOf(String text) {
        Matcher map = IMPORT_MAP.matcher(text);
        return "default-src 'none'; script-src 'self'"
                + (map.find() ? " 'sha256-" + base64Digest(map.group(1)) + "'" : "")
                + "; style-src 'self'; img-src 'self'; connect-src 'self'"
                + "; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
                + "; require-trusted-types-for 'script'; trusted-types 'none'";
    }

    private static String base64Digest(String text) {
        return Base64.getEncoder().encodeToString(HexFormat.of().parseHex(Sha256.ofText(text)));
    }

    ByteBuffer content(boolean gzip) {
        return ByteBuffer.wrap(gzip ? packed : plain).asReadOnlyBuffer();
    }
}
