package io.mirach.ops.chaos.cluster;

import io.mirach.backup.store.S3Address;
import io.mirach.backup.store.S3Connection;
import io.mirach.backup.store.S3Login;
import io.mirach.raft.LoopbackPorts;
import io.mirach.tls.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;

/** A real S3 server from PATH, on free ports of loopback. It reports to nobody. */
public final class S3Server implements AutoCloseable {
    /** Which one. */
    public enum Kind {
        SEAWEEDFS,
        MINIO;

        public String program() {
            return this == MINIO ? "minio" : "weed";
        }

        /** By the system property {@code mirach.s3}. */
        public static Kind chosen() {
            return valueOf(System.getProperty("mirach.s3", "seaweedfs").toUpperCase(Locale.ROOT));
        }
    }

    private static final List<String> WEED_PARTS = List.of("s3", "master", "volume", "filer");
    private static final int PORTS = 2 * WEED_PARTS.size();
    private static final String READY = "ready";

    private final S3Login login =
            new S3Login("mirach", UUID.randomUUID().toString(), Optional.empty());
    private final int port = LoopbackPorts.findFree(PORTS);
    private final Path credentialsFile;
    private final LoopbackServer server;
    private final S3Client client;

    /** It does not run yet. */
    public S3Server(Kind kind, Path folder) throws IOException {
        Files.createDirectories(folder.resolve("data"));
        credentialsFile = folder.resolve("credentials");
        PrivateFiles.replace(
                credentialsFile,
                variables().entrySet().stream()
                        .map(each -> each + "\n")
                        .collect(Collectors.joining()));
        server = kind == Kind.MINIO ? minio(folder) : weed(folder);
        client =
                S3Connection.open(
                        S3Address.parse(address(READY)),
                        () -> login,
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty());
    }

    private LoopbackServer minio(Path folder) throws IOException {
        return new LoopbackServer(
                folder,
                Map.of(
                        "MINIO_UPDATE",
                        "off",
                        "MINIO_CALLHOME_ENABLE",
                        "off",
                        "MINIO_BROWSER",
                        "off",
                        "MINIO_ROOT_USER",
                        login.accessKey(),
                        "MINIO_ROOT_PASSWORD",
                        login.secretKey()),
                "minio server data --quiet --address 127.0.0.1:" + port);
    }

    private LoopbackServer weed(Path folder) throws IOException {
        StringBuilder line =
                new StringBuilder(
                        "weed -logtostderr=true server -dir=data -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false"
                                + " -master.peers=none -master.volumeSizeLimitMB=256 -volume.max=200 -volume.minFreeSpace=0"
                                + " -s3 -s3.port.iceberg=0 -s3.localSocket=s3.sock -filer.localSocket=filer.sock");
        int next = port;
        for (String part : WEED_PARTS) {
            line.append(" -" + part + ".port=" + next + " -" + part + ".port.grpc=" + (next + 1));
            next += 2;
        }
        return new LoopbackServer(folder, variables(), line.toString());
    }

    /** Also after {@link #kill}. Waits until it takes objects. */
    public void start() throws IOException, InterruptedException {
        server.start(
                () -> {
                    if (client.listBuckets().buckets().isEmpty()) {
                        makeBucket(READY, false);
                    }
                    return client.putObject(
                            put -> put.bucket(READY).key(READY),
                            RequestBody.fromBytes(new byte[4096]));
                });
    }

    /** Gives its address as a backup store. */
    public String makeBucket(String bucket, boolean objectLock) {
        client.createBucket(create -> create.bucket(bucket).objectLockEnabledForBucket(objectLock));
        return address(bucket);
    }

    private String address(String bucket) {
        return "s3+http://127.0.0.1:" + port + "/" + bucket;
    }

    /** The names of all objects in a bucket. */
    public List<String> objects(String bucket) {
        return client.listObjectsV2Paginator(list -> list.bucket(bucket)).contents().stream()
                .map(object -> object.key())
                .toList();
    }

    public int port() {
        return port;
    }

    /** For a worker. */
    public Path credentialsFile() {
        return credentialsFile;
    }

    /** The same credentials, for a command. */
    public Map<String, String> variables() {
        return Map.of(
                "AWS_ACCESS_KEY_ID", login.accessKey(), "AWS_SECRET_ACCESS_KEY", login.secretKey());
    }

    /** With the same credentials; borrowed. */
    public S3Client client() {
        return client;
    }

    public long pid() {
        return server.pid();
    }

    public void kill() {
        server.close();
    }

    @Override
    public void close() {
        kill();
        client.close();
    }
}
