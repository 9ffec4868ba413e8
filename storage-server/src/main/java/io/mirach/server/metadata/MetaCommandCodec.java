package io.mirach.server.metadata;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import io.mirach.raft.NewerFormatException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufInputStream;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;

/**
 * How commands stand in the meta group's log: one format byte (2), then the command as JSON. What a
 * replica does not fully understand it must not apply, so unknown fields are refused.
 */
public final class MetaCommandCodec {

    private static final int FORMAT = 2;
    private static final ObjectReader READER =
            Json.mapper()
                    .readerFor(MetaCommand.class)
                    .with(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                    .with(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES);

    /**
     * Of what is about to be logged: a null in a list is no value, and no transition expects one.
     */
    private static final ObjectReader STRICT_READER =
            Json.mapper()
                    .copy()
                    .setDefaultSetterInfo(JsonSetter.Value.forContentNulls(Nulls.FAIL))
                    .readerFor(MetaCommand.class)
                    .with(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                    .with(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES);

    private MetaCommandCodec() {}

    /**
     * A command that another node asks for. Fails with MALFORMED if it says more than this build
     * understands, which would be lost in the log.
     */
    public static MetaCommand read(JsonNode message) {
        try {
            return STRICT_READER.readValue(message);
        } catch (IOException e) {
            throw malformed(e);
        }
    }

    /**
     * The same as {@link #encode}, of a command that is to be logged now. Fails with MALFORMED if a
     * replica could not apply it: releases that do not refuse such an entry end with it.
     */
    public static ByteBuf encodeNew(MetaCommand command) {
        ByteBuf entry = encode(command);
        try (InputStream json = new ByteBufInputStream(entry.slice(1, entry.readableBytes() - 1))) {
            STRICT_READER.readValue(json);
            return entry;
        } catch (IOException e) {
            entry.release();
            throw malformed(e);
        }
    }

    /** Its JSON, without what is long and says nothing to people. */
    static String describe(MetaCommand command) {
        ObjectNode json = Json.mapper().valueToTree(command);
        return json.remove(List.of("slots", "ownerProofSha256")).toString();
    }

    private static MirachException malformed(IOException e) {
        String what =
                e instanceof JsonProcessingException json ? json.getOriginalMessage() : "" + e;
        return new MirachException(
                ErrorCode.MALFORMED, "not a change of the cluster map: " + what, e);
    }

    /** A buffer on the heap that the caller owns. */
    public static ByteBuf encode(MetaCommand command) {
        try {
            byte[] json = Json.mapper().writerFor(MetaCommand.class).writeValueAsBytes(command);
            return Unpooled.buffer(1 + json.length).writeByte(FORMAT).writeBytes(json);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("cannot write " + command, e);
        }
    }

    /**
     * Reads a command; borrows {@code entry} and moves its reader index. Fails with
     * NewerFormatException: an entry that this build cannot read must stop the replica.
     */
    public static MetaCommand decode(ByteBuf entry) {
        int format = entry.readUnsignedByte();
        if (format != FORMAT) {
            throw new NewerFormatException(
                    "the meta log holds a command of format "
                            + format
                            + "; this build reads format "
                            + FORMAT
                            + ": start a newer release here");
        }
        try (InputStream json = new ByteBufInputStream(entry)) {
            return READER.readValue(json);
        } catch (IOException e) {
            throw new NewerFormatException(
                    "the meta log holds a command that this build cannot read, so a newer release"
                            + " has to be started here: "
                            + e.getMessage(),
                    e);
        }
    }
}
