package io.mirach.server.alert;

import io.mirach.server.alert.Courier.Outcome;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One HTTP request, of whose answer only the status counts. The JDK's clients resolve the host
 * themselves, so they could reach another address than the one that was checked.
 */
final class Webhook {
    private static final Pattern STATUS = Pattern.compile("HTTP/1\\.\\d ([1-5]\\d\\d)( .*)?");

    private Webhook() {}

    /**
     * @param json the body of a POST; empty for a GET
     */
    static Outcome call(Dialer dialer, String address, Optional<byte[]> json) throws IOException {
        URI url = URI.create(URI.create(address).toASCIIString());
        boolean plain = url.getScheme().equals("http");
        String host = url.getHost().replaceAll("[\\[\\]]", "");
        int port = url.getPort() > 0 ? url.getPort() : plain ? 80 : 443;
        Socket connected = dialer.connect(host, port, plain);
        Socket socket = plain ? connected : dialer.secure(connected, host);
        OutputStream out = socket.getOutputStream();
        out.write(head(url, json).getBytes(StandardCharsets.US_ASCII));
        out.write(json.orElse(new byte[0]));
        out.flush();
        int status =
                status(
                        new BufferedReader(
                                new InputStreamReader(
                                        socket.getInputStream(), StandardCharsets.US_ASCII)));
        return status / 100 == 2
                ? Outcome.DONE
                : Outcome.failed(
                        "the server answered with HTTP status "
                                + status
                                + (status / 100 == 3 ? ", and redirects are not followed" : ""));
    }

    private static String head(URI url, Optional<byte[]> json) {
        StringBuilder head = new StringBuilder(json.isPresent() ? "POST " : "GET ");
        head.append(url.getRawPath().isEmpty() ? "/" : url.getRawPath())
                .append(url.getRawQuery() == null ? "" : "?" + url.getRawQuery())
                .append(" HTTP/1.1\r\nHost: ")
                .append(url.getHost())
                .append(url.getPort() > 0 ? ":" + url.getPort() : "")
                .append("\r\nUser-Agent: Mirach\r\nConnection: close\r\n");
        if (url.getUserInfo() != null) {
            byte[] login = url.getUserInfo().getBytes(StandardCharsets.UTF_8);
            head.append("Authorization: Basic " + Base64.getEncoder().encodeToString(login));
            head.append("\r\n");
        }
        json.ifPresent(
                body ->
                        head.append("Content-Type: application/json\r\n")
                                .append("Content-Length: " + body.length + "\r\n"));
        return head.append("\r\n").toString();
    }

    private static int status(BufferedReader in) throws IOException {
        while (true) {
            Matcher line = STATUS.matcher(Objects.requireNonNullElse(in.readLine(), ""));
            if (!line.matches()) {
                throw new Dialer.Refusal("the server did not answer with HTTP");
            }
            int status = Integer.parseInt(line.group(1));
            if (status >= 200) {
                return status;
            }
            // An interim answer, such as 103, has only headers.
            String header;
            do {
                header = in.readLine();
            } while (header != null && !header.isEmpty());
        }
    }
}
