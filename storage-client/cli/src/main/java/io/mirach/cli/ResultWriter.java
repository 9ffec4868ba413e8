package io.mirach.cli;

import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.PrintWriter;
import java.nio.charset.Charset;
import java.util.Optional;

/**
 * Standard output. Any PrintWriter swallows what went wrong; this one remembers it. It writes when
 * it is flushed: by the line, {@code mirach attach vm1 | head -1} would find its reader gone.
 */
final class ResultWriter extends PrintWriter {
    /** What a pipe takes at once. */
    private static final int BUFFER_BYTES = 64 << 10;

    private static final String ENCODING_PROPERTY = "sun.stdout.encoding";

    private final Watched watched;

    ResultWriter(OutputStream out, Charset charset) {
        this(new Watched(out), charset);
    }

    private ResultWriter(Watched out, Charset charset) {
        super(new OutputStreamWriter(new BufferedOutputStream(out, BUFFER_BYTES), charset));
        watched = out;
    }

    /** This process's own. */
    static ResultWriter ofProcess() {
        String encoding = System.getProperty(ENCODING_PROPERTY);
        return new ResultWriter(
                new FileOutputStream(FileDescriptor.out),
                encoding == null ? Charset.defaultCharset() : Charset.forName(encoding));
    }

    /** Why something was not written; empty if all was. */
    Optional<IOException> failure() {
        flush();
        return Optional.ofNullable(watched.failure);
    }

    private static final class Watched extends FilterOutputStream {
        private volatile IOException failure;

        Watched(OutputStream out) {
            super(out);
        }

        private IOException remembered(IOException e) {
            if (failure == null) {
                failure = e;
            }
            return e;
        }

        @Override
        public void write(int b) throws IOException {
            try {
                out.write(b);
            } catch (IOException e) {
                throw remembered(e);
            }
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            try {
                out.write(bytes, offset, length);
            } catch (IOException e) {
                throw remembered(e);
            }
        }

        @Override
        public void flush() throws IOException {
            try {
                out.flush();
            } catch (IOException e) {
                throw remembered(e);
            }
        }
    }
}
