package io.mirach.ops.console;

import static org.awaitility.Awaitility.await;

import com.microsoft.playwright.Page;
import io.mirach.ops.clients.Command;
import io.mirach.protocol.Json;
import io.mirach.raft.LoopbackPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Debian's OpenID provider, with its own login pages. It reports factors in amr, and has no acr.
 */
final class Glewlwyd implements AutoCloseable {
    static final String SECRET = "client-secret";
    private static final String PASSWORD = "correct-horse";
    // RFC 4226, appendix D.
    private static final String OTP_KEY = "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ";
    private static final String FIRST_OTP = "755224";

    private static final String INSTALL =
            """
            # The package may be installed, or only unpacked.
            ln -s "$(dirname "$(command -v glewlwyd)")/.." usr
            sqlite3 -cmd 'PRAGMA synchronous=OFF' db <usr/share/dbconfig-common/data/glewlwyd/install/sqlite3
            # It follows no link out of this folder.
            tar -C /usr/share/glewlwyd -ch --ignore-failed-read --exclude config.json webapp | tar -x
            cp /usr/share/glewlwyd/templates/config.json webapp
            """;
    private static final String CONFIGURATION =
            """
            port=%d
            bind_address="127.0.0.1"
            external_url="%s"
            login_url="login.html"
            api_prefix="api"
            static_files_path="webapp/"
            static_files_mime_types=({extension=".html" mime_type="text/html"}, {extension=".json" mime_type="application/json"},
              {extension=".css" mime_type="text/css"}, {extension=".js" mime_type="text/javascript"})
            log_mode="file"
            log_file="log"
            log_level="INFO"
            cookie_secure=1
            session_key="GLEWLWYD2_SESSION_ID"
            admin_scope="g_admin"
            profile_scope="g_profile"
            user_module_path="usr/lib/glewlwyd/user"
            client_module_path="usr/lib/glewlwyd/client"
            user_auth_scheme_module_path="usr/lib/glewlwyd/scheme"
            plugin_module_path="usr/lib/glewlwyd/plugin"
            use_secure_connection=true
            secure_connection_key_file="tls.key"
            secure_connection_pem_file="tls.pem"
            hash_algorithm="SHA512"
            database={type="sqlite3" path="db"}
            """;
    private static final String PLUGIN =
            """
            {"module": "oidc", "name": "oidc", "display_name": "OIDC", "enabled": true, "parameters": {
              "iss": "%s", "jwt-type": "rsa", "jwt-key-size": "256", "key": %s, "cert": %s, "jwks-show": true,
              "code-duration": 600, "access-token-duration": 600, "refresh-token-duration": 600,
              "auth-type-code-enabled": true, "auth-type-token-enabled": false, "auth-type-refresh-enabled": false,
              "auth-type-device-enabled": true, "device-authorization-interval": 1,
              "pkce-allowed": true, "pkce-required": true, "subject-type": "public",
              "claims": [{"name": "preferred_username", "user-property": "username", "mandatory": true},
                {"name": "groups", "user-property": "groups", "mandatory": true}]}}
            """;

    final Path certificate;
    final String root;
    final String issuer;
    private final Path folder;
    private final Command.Running process;

    /** The scope profile asks for a password, and mfa also for a one-time password. */
    Glewlwyd(Path folder, Path certificate, Path key) throws IOException {
        this.folder = Files.createDirectory(folder);
        int port = LoopbackPorts.findFree(1);
        this.certificate = Files.copy(certificate, folder.resolve("tls.pem"));
        Files.copy(key, folder.resolve("tls.key"));
        root = "https://127.0.0.1:" + port;
        issuer = root + "/api/oidc";
        shell(INSTALL).run(ConsoleCluster.LIMIT);
        Files.writeString(folder.resolve("conf"), CONFIGURATION.formatted(port, root));
        process = shell("exec glewlwyd --config-file conf").start();
    }

    /** Adds the client mirach, and the user olga in the group ops. */
    void populate(String console) throws IOException {
        Path log = folder.resolve("log");
        await().atMost(ConsoleCluster.LIMIT)
                .until(
                        () ->
                                Files.exists(log)
                                        && Files.readString(log).contains("started on port"));
        call("POST auth/", "{'username': 'admin', 'password': 'password'}");
        call(
                "PUT mod/user/database",
                """
                {'module': 'database', 'display_name': 'Users', 'order_rank': 0, 'parameters': {
                  'use-glewlwyd-connection': true, 'pbkdf2-iterations': 1000,
                  'data-format': {'groups': {'multiple': true, 'read': true, 'write': true}}}}
                """);
        call("PUT mod/user/database/reset", "{}");
        call(
                "POST mod/scheme/",
                """
                {'module': 'otp', 'name': 'otp', 'display_name': 'OTP', 'expiration': 600, 'max_use': 0,
                  'parameters': {'issuer': 'test', 'secret-minimum-size': 16, 'otp-length': 6, 'hotp-allow': true,
                    'hotp-window': 0, 'totp-allow': false, 'totp-window': 0, 'totp-start-offset': 0}}
                """);
        call("POST scope/", "{'name': 'profile', 'password_required': true}");
        call(
                "POST scope/",
                """
                {'name': 'mfa', 'password_required': true,
                  'scheme': {'second': [{'scheme_type': 'otp', 'scheme_name': 'otp'}]}}
                """);
        call("POST mod/plugin/", withNewKey());
        call(
                "POST client/",
                """
                {'client_id': 'mirach', 'name': 'Mirach', 'confidential': true, 'client_secret': '%s',
                  'token_endpoint_auth_method': ['client_secret_basic'], 'redirect_uri': ['%s'],
                  'authorization_type': ['code', 'device_authorization'], 'enabled': true}
                """
                        .formatted(SECRET, console));
        call(
                "POST user/",
                """
                {'username': 'olga', 'password': '%s', 'groups': ['staff', 'ops'], 'enabled': true,
                  'scope': ['openid', 'profile', 'mfa', 'g_profile']}
                """
                        .formatted(PASSWORD));
        call(
                "POST delegate/olga/profile/scheme/register/",
                """
                {'username': 'olga', 'scheme_type': 'otp', 'scheme_name': 'otp',
                  'value': {'secret': '%s', 'type': 'HOTP', 'moving_factor': 0}}
                """
                        .formatted(OTP_KEY));
        call("POST auth/", "{'username': 'olga', 'password': '%s'}".formatted(PASSWORD));
        call("PUT auth/grant/mirach", "{'scope': 'openid profile mfa'}");
        call("POST auth/", "{'username': 'admin', 'password': 'password'}");
    }

    void rotateKey() throws IOException {
        call("PUT mod/plugin/oidc", withNewKey());
        call("PUT mod/plugin/oidc/reset", "{}");
    }

    private String withNewKey() throws IOException {
        shell("openssl genrsa -out sign.key 2048; openssl rsa -in sign.key -pubout -out sign.pem")
                .run(ConsoleCluster.LIMIT);
        return PLUGIN.formatted(
                issuer,
                Json.mapper().writeValueAsString(Files.readString(folder.resolve("sign.key"))),
                Json.mapper().writeValueAsString(Files.readString(folder.resolve("sign.pem"))));
    }

    void enterPassword(Page page) {
        page.locator("#username").fill("olga");
        page.locator("#password").fill(PASSWORD);
        page.locator("#loginbut").click();
    }

    void enterOtp(Page page) {
        page.locator("#value").fill(FIRST_OTP);
        page.locator("#but").click();
    }

    void agree(Page page) {
        page.getByTitle("Continue to client application").click();
    }

    private void call(String request, String json) {
        String[] parts = request.split(" ", -1);
        shell(
                        "curl -sS --fail-with-body --noproxy '*' --cacert tls.pem -b jar -c jar"
                                + " -X %s --json \"$BODY\" %s/api/%s"
                                        .formatted(parts[0], root, parts[1]))
                .env("BODY", json.replace('\'', '"'))
                .run(ConsoleCluster.LIMIT);
    }

    private Command shell(String script) {
        return Command.of("sh", "-ec", "cd \"$0\"\n" + script, folder.toString());
    }

    void kill() {
        process.close();
        process.process().onExit().join();
    }

    @Override
    public void close() throws IOException {
        kill();
        System.out.println(Files.readString(folder.resolve("log")));
    }
}
