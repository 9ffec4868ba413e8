package io.mirach.backup.store;

import io.mirach.model.Printable;
import io.mirach.model.backup.Problem;
import io.mirach.os.Deadline;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.util.Objects;
import java.util.Set;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** What the failure of an S3 request means, and what to do about it. */
final class S3Errors {
    private static final String MANUAL = ": see docs/backup-stores.md";

    private S3Errors() {}

    /**
     * @param permission what a policy must allow for this request
     */
    static MirachException failed(
            S3Address address, String what, String permission, Exception failure) {
        String why = Deadline.why(failure);
        String remedy =
                "check that "
                        + address.endpoint()
                        + " runs, can be reached from here and has free space";
        StoreFault fault = StoreFault.UNAVAILABLE;
        if (failure instanceof S3Exception answer) {
            why =
                    (answer.statusCode()
                                    + " "
                                    + codeOf(answer)
                                    + " "
                                    + Objects.requireNonNullElse(
                                            answer.awsErrorDetails().errorMessage(), ""))
                            .strip();
            fault = faultOf(answer);
            if (codeOf(answer).equals("NoSuchBucket")) {
                remedy =
                        "create the bucket "
                                + address.bucket()
                                + ", with object lock if backups are to be locked";
            } else if (codeOf(answer).equals("InvalidObjectState")) {
                remedy =
                        "bring the object back from the archive, and remove the bucket's lifecycle rule";
            } else if (codeOf(answer).equals("AccessDenied")) {
                why += " (it needs the permission " + permission + ")";
                remedy =
                        "check the credentials, and that their policy allows "
                                + permission
                                + MANUAL;
            } else if (fault == StoreFault.THROTTLED) {
                remedy = Problem.THROTTLING;
            } else if (fault == StoreFault.REFUSED) {
                remedy =
                        "check the credentials, their rights, the region, the bucket's quota and this machine's clock"
                                + MANUAL;
            }
        } else if (networkCause(failure.getCause()) != null) {
            IOException network = Objects.requireNonNull(networkCause(failure.getCause()));
            why = Deadline.why(network);
            // A timeout says nothing about an object: large ones suffer first on a slow link.
            if (!(network instanceof InterruptedIOException
                    || network instanceof ConnectException
                    || network instanceof NoRouteToHostException
                    || network instanceof UnknownHostException)) {
                fault = StoreFault.IO_ERROR;
            }
            if (network instanceof SSLException) {
                remedy = "name the server's CA, or write s3+http:// if it has no TLS" + MANUAL;
            }
        }
        if (why.matches("(?s)407.*|.*(Unable to tunnel|proxy authentication).*")) {
            remedy =
                    "check the proxy's credentials, and that it admits "
                            + address.endpoint()
                            + MANUAL;
        }
        return new MirachException(
                        ErrorCode.STORE_FAILED,
                        "backup store "
                                + address
                                + ": cannot "
                                + what
                                + ": "
                                + Printable.line(why.substring(0, Math.min(why.length(), 400))),
                        fault.of(failure))
                .withRemedy(remedy);
    }

    private static @Nullable IOException networkCause(@Nullable Throwable cause) {
        if (cause == null) {
            return null;
        }
        return cause instanceof IOException network ? network : networkCause(cause.getCause());
    }

    private static StoreFault faultOf(S3Exception answer) {
        // Despite its name, this is how MinIO reports an object that has too few sound shards.
        if (codeOf(answer).equals("SlowDownRead")) {
            return StoreFault.IO_ERROR;
        }
        if (answer.isThrottlingException()) {
            return StoreFault.THROTTLED;
        }
        if (isRefusal(answer) && !codeOf(answer).equals("RequestTimeout")) {
            return StoreFault.REFUSED;
        }
        return answer.statusCode() == 500 ? StoreFault.IO_ERROR : StoreFault.UNAVAILABLE;
    }

    static boolean isRefusal(S3Exception answer) {
        return Set.of(301, 400, 401, 403, 405, 407, 409, 501).contains(answer.statusCode());
    }

    /** Not any 404, which may be a proxy's, or for the bucket. */
    static boolean isAbsent(S3Exception answer) {
        return Set.of("NoSuchKey", "NoSuchVersion").contains(codeOf(answer));
    }

    static String codeOf(S3Exception answer) {
        return Objects.requireNonNullElse(answer.awsErrorDetails().errorCode(), "");
    }

    /** 0 if the server gave no answer. */
    static int statusOf(@Nullable Throwable failure) {
        if (failure == null) {
            return 0;
        }
        return failure instanceof S3Exception answer
                ? answer.statusCode()
                : statusOf(failure.getCause());
    }
}
