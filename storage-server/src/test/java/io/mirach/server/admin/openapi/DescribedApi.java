package io.mirach.server.admin.openapi;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.networknt.schema.JsonSchemaFactory;
import com.networknt.schema.SpecVersion;
import io.mirach.protocol.Json;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;

/** Holds real calls against a description. A field that it does not name is a fault, too. */
public final class DescribedApi {
    private static final JsonSchemaFactory VALIDATORS =
            JsonSchemaFactory.getInstance(SpecVersion.VersionFlag.V202012);

    private final JsonNode document;

    public DescribedApi(String text) throws IOException {
        document = Json.mapper().readTree(text.replace("#/components/schemas/", "#/$defs/"));
        document.at("/components/schemas")
                .forEach(schema -> ((ObjectNode) schema).put("additionalProperties", false));
    }

    /** Where a request with that body, or its answer, departs from the description. */
    public List<String> faultsOf(String body, HttpResponse<String> answer) throws IOException {
        HttpRequest request = answer.request();
        JsonNode operation = operationOf(request);
        List<String> faults =
                new ArrayList<>(faultsOf(operation.path("requestBody"), Responses.JSON, body));
        List<String> declared = operation.path("parameters").findValuesAsText("name");
        for (String pair : Objects.toString(request.uri().getRawQuery(), "").split("&", -1)) {
            if (!pair.isEmpty() && !declared.contains(pair.split("=", 2)[0])) {
                faults.add("parameter " + pair);
            }
        }

        JsonNode response = operation.at("/responses/" + answer.statusCode());
        if (response.isMissingNode()) {
            faults.add("status " + answer.statusCode());
        } else if (response.has("$ref")) {
            response = document.at(response.get("$ref").asText().substring(1));
            JsonNode code = Json.mapper().readTree(answer.body()).path("code");
            if (response.get("x-error-codes").valueStream().noneMatch(code::equals)) {
                faults.add("code " + code);
            }
        }
        for (String header : List.of("ETag", "Link", "Retry-After")) {
            if (answer.headers().firstValue(header).isPresent()
                    && !response.path("headers").has(header)) {
                faults.add("header " + header);
            }
        }
        String type = answer.headers().firstValue("Content-Type").orElse("").split(";", 2)[0];
        faults.addAll(faultsOf(response, type, answer.body()));
        return faults.stream().map(fault -> request + " is not as described: " + fault).toList();
    }

    private JsonNode operationOf(HttpRequest request) {
        String asked = request.uri().getPath();
        return document.get("paths")
                .propertyStream()
                .filter(path -> asked.matches(path.getKey().replaceAll("\\{\\w+}", "[^/]+")))
                .map(path -> path.getValue().path(request.method().toLowerCase(Locale.ROOT)))
                .filter(JsonNode::isObject)
                .findFirst()
                .orElseThrow(() -> new AssertionError(request + " is not described"));
    }

    private List<String> faultsOf(JsonNode message, String type, String body) throws IOException {
        if (body.isEmpty() && !message.has("content")) {
            return List.of();
        }
        if (!(message.path("content").path(type).path("schema") instanceof ObjectNode schema)) {
            return List.of("a body of " + type);
        }
        JsonNode whole = schema.deepCopy().set("$defs", document.at("/components/schemas"));
        JsonNode value =
                type.equals(Responses.JSON) ? Json.mapper().readTree(body) : schema.textNode(body);
        return VALIDATORS.getSchema(whole).validate(value).stream().map(Object::toString).toList();
    }
}
