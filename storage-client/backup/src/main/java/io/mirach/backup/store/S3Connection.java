package io.mirach.backup.store;

import io.mirach.tls.TrustStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.LegacyMd5Plugin;
import software.amazon.awssdk.services.s3.S3Client;

/**
 * Sets the AWS SDK up to talk to one server and no other. Left to itself, it would look for
 * credentials, region and defaults in the user's files and at a cloud's metadata address.
 */
public final class S3Connection {
    static final Duration LIMIT = Duration.ofMinutes(2);

    private static final int CONNECT_MS = 5_000;
    private static final int IDLE_MS = 30_000;

    private S3Connection() {}

    /**
     * Makes no request.
     *
     * @param login is asked before each request
     * @param trust else that of the system
     */
    public static S3Client open(
            S3Address address,
            Supplier<S3Login> login,
            Optional<String> region,
            Optional<TrustManager> trust,
            Optional<HttpProxy> proxy) {
        return S3Client.builder()
                .httpClient(proxy.map(way -> through(way, trust)).orElseGet(() -> direct(trust)))
                .endpointOverride(address.endpoint())
                .region(Region.of(region.orElseGet(address::likelyRegion)))
                .credentialsProvider(() -> credentials(login.get()))
                .defaultsMode(DefaultsMode.STANDARD)
                .dualstackEnabled(false)
                .fipsEnabled(false)
                .disableS3ExpressSessionAuth(true)
                // Many servers know neither chunks nor the newer checksums. Content-MD5 guards a
                // PUT.
                .serviceConfiguration(
                        s3 -> s3.pathStyleAccessEnabled(true).chunkedEncodingEnabled(false))
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                .addPlugin(LegacyMd5Plugin.create())
                .overrideConfiguration(
                        all ->
                                all.defaultProfileFile(ProfileFile.aggregator().build())
                                        .retryStrategy(AwsRetryStrategy.standardRetryStrategy())
                                        .apiCallTimeout(LIMIT))
                .build();
    }

    private static SdkHttpClient direct(Optional<TrustManager> trust) {
        UrlConnectionHttpClient.Builder http =
                UrlConnectionHttpClient.builder()
                        .connectionTimeout(Duration.ofMillis(CONNECT_MS))
                        .socketTimeout(Duration.ofMillis(IDLE_MS))
                        .proxyConfiguration(proxy -> proxy.useEnvironmentVariablesValues(false));
        trust.ifPresent(own -> http.tlsTrustManagersProvider(() -> new TrustManager[] {own}));
        return http.build();
    }

    /** The SDK's own setting cannot answer a proxy's challenge. */
    private static SdkHttpClient through(HttpProxy proxy, Optional<TrustManager> trust) {
        Optional<SSLSocketFactory> tls =
                trust.map(own -> TrustStore.context(own).getSocketFactory());
        return UrlConnectionHttpClient.create(
                request -> {
                    try {
                        HttpURLConnection http = proxy.open(request);
                        if (http instanceof HttpsURLConnection https) {
                            tls.ifPresent(https::setSSLSocketFactory);
                        }
                        http.setConnectTimeout(CONNECT_MS);
                        http.setReadTimeout(IDLE_MS);
                        return http;
                    } catch (IOException failure) {
                        throw new UncheckedIOException(failure);
                    }
                });
    }

    private static AwsCredentials credentials(S3Login login) {
        return login.sessionToken().isPresent()
                ? AwsSessionCredentials.create(
                        login.accessKey(), login.secretKey(), login.sessionToken().get())
                : AwsBasicCredentials.create(login.accessKey(), login.secretKey());
    }
}
