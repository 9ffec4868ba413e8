package io.mirach.config;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/**
 * Reads a configuration file as text, as editors save it: in UTF-8 or UTF-16, with or without a
 * byte-order mark. Other encodings are refused: what they mean cannot be told from the bytes.
 */
public final class ConfigText {
    private static final char BYTE_ORDER_MARK = '\ufeff';

    private ConfigText() {}

    public static String read(Path file) {
        byte[] bytes;
        try {
            bytes = Files.readAllBytes(file);
        } catch (NoSuchFileException missing) {
            throw new MirachException(ErrorCode.INVALID_CONFIG, file + " does not exist", missing);
        } catch (AccessDeniedException denied) {
            throw new MirachException(
                            ErrorCode.INVALID_CONFIG,
                            file + " may not be read by user " + System.getProperty("user.name"),
                            denied)
                    .withRemedy("give that user the right to read it, or run this as another user");
        } catch (IOException failure) {
            throw new MirachException(
                    ErrorCode.INVALID_CONFIG, "cannot read " + file + ": " + failure, failure);
        }
        String text = decode(file, bytes);
        return text.indexOf(BYTE_ORDER_MARK) == 0 ? text.substring(1) : text;
    }

    private static String decode(Path file, byte[] bytes) {
        Charset charset = charsetOf(bytes);
        CharsetDecoder decoder = charset.newDecoder();
        ByteBuffer in = ByteBuffer.wrap(bytes);
        CharBuffer out = CharBuffer.allocate(bytes.length + 1);
        CoderResult result = decoder.decode(in, out, true);
        if (result.isError()) {
            out.flip();
            long line = 1 + out.chars().filter(c -> c == '\n').count();
            throw notText(file, line, charset, result);
        }
        return out.flip().toString();
    }

    private static MirachException notText(
            Path file, long line, Charset charset, CoderResult result) {
        CharacterCodingException cause = null;
        try {
            result.throwException();
        } catch (CharacterCodingException e) {
            cause = e;
        }
        return new MirachException(
                        ErrorCode.INVALID_CONFIG,
                        file + ": line " + line + " is not " + charset,
                        cause)
                .withRemedy(
                        "save it as UTF-8; from Windows' encoding: iconv -f WINDOWS-1252 -t UTF-8");
    }

    /** By the mark, else by the zeroes that UTF-16 has beside ASCII. */
    private static Charset charsetOf(byte[] bytes) {
        int first = bytes.length > 0 ? bytes[0] & 0xff : -1;
        int second = bytes.length > 1 ? bytes[1] & 0xff : -1;
        if (first == 0xff && second == 0xfe || first > 0 && second == 0) {
            return StandardCharsets.UTF_16LE;
        }
        if (first == 0xfe && second == 0xff || first == 0 && second > 0) {
            return StandardCharsets.UTF_16BE;
        }
        return StandardCharsets.UTF_8;
    }
}
