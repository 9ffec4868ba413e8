package io.mirach.server.admin.openapi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * The Java client that openapi-generator makes of a description. Its classes do not exist when
 * tests are compiled, so it is called by reflection.
 */
public final class GeneratedClient implements AutoCloseable {
    // Maven fetches it for slow tests. It also has the client's libraries.
    private static final Path GENERATOR = Path.of("target/openapi-generator-cli.jar");
    private static final String PACKAGE = "org.openapitools.client.";

    private final URLClassLoader classes;
    private final Object client;
    private final ObjectMapper mapper;

    public GeneratedClient(Path folder, String description, String url, String token)
            throws Exception {
        generate(folder, description);
        compile(folder);
        URL[] path = {folder.resolve("classes").toUri().toURL(), GENERATOR.toUri().toURL()};
        classes = new URLClassLoader(path, getClass().getClassLoader());
        client = classes.loadClass(PACKAGE + "ApiClient").getConstructor().newInstance();
        mapper = (ObjectMapper) invoke(client, "getObjectMapper");
        Consumer<HttpRequest.Builder> login =
                request -> request.header("Authorization", "Bearer " + token);
        invoke(client, "setRequestInterceptor", login);
        invoke(client, "updateBaseUri", url);
    }

    /**
     * Arguments go through the generated models, and so does the answer. Repeats after 503, as the
     * description advises.
     *
     * @param operation such as {@code Volumes.createVolume}
     * @param arguments those left out at the end are null
     */
    public JsonNode call(String operation, Object... arguments) throws Exception {
        String[] names = operation.split("\\.", 2);
        Object api =
                classes.loadClass(PACKAGE + "api." + names[0] + "Api")
                        .getConstructor(client.getClass())
                        .newInstance(client);
        Method method = methodOf(api, names[1]);
        Object[] typed = new Object[method.getParameterCount()];
        for (int i = 0; i < arguments.length; i++) {
            typed[i] = mapper.convertValue(arguments[i], method.getParameterTypes()[i]);
        }
        return await().atMost(Duration.ofMinutes(2))
                .until(() -> answerOf(api, method, typed), Optional::isPresent)
                .orElseThrow();
    }

    private Optional<JsonNode> answerOf(Object api, Method method, Object[] typed)
            throws Exception {
        try {
            return Optional.of(mapper.valueToTree(method.invoke(api, typed)));
        } catch (InvocationTargetException e) {
            if (invoke(e.getCause(), "getCode").equals(503)) {
                return Optional.empty();
            }
            throw (Exception) e.getCause();
        }
    }

    private static Object invoke(Object target, String name, Object... arguments) throws Exception {
        return methodOf(target, name).invoke(target, arguments);
    }

    private static Method methodOf(Object target, String name) {
        return Arrays.stream(target.getClass().getMethods())
                .filter(method -> method.getName().equals(name))
                .min(Comparator.comparingInt(Method::getParameterCount))
                .orElseThrow(() -> new AssertionError(target + " has no " + name));
    }

    private static void generate(Path folder, String description) throws Exception {
        Files.writeString(folder.resolve("openapi.json"), description);
        // It refuses a description that is not valid.
        java(
                folder,
                "-jar",
                GENERATOR.toAbsolutePath().toString(),
                "generate",
                "-i",
                "openapi.json",
                "-g",
                "java",
                "--library",
                "native",
                "--global-property",
                "apiDocs=false,modelDocs=false,apiTests=false,modelTests=false",
                "--additional-properties",
                "openApiNullable=false,useJakartaEe=true,supportUrlQuery=false");
    }

    private static void compile(Path folder) throws Exception {
        Path annotations =
                Path.of(
                        jakarta.annotation.Generated.class
                                .getProtectionDomain()
                                .getCodeSource()
                                .getLocation()
                                .toURI());
        String classPath = GENERATOR.toAbsolutePath() + ":" + annotations;
        List<String> compile =
                new ArrayList<>(
                        List.of(
                                "com.sun.tools.javac.Main",
                                "-proc:none",
                                "-encoding",
                                "UTF-8",
                                "-cp",
                                classPath,
                                "-d",
                                "classes"));
        try (var files = Files.walk(folder.resolve("src/main/java"))) {
            files.filter(Files::isRegularFile).map(Path::toString).forEach(compile::add);
        }
        java(folder, compile.toArray(String[]::new));
    }

    private static void java(Path folder, String... arguments) throws Exception {
        List<String> command =
                new ArrayList<>(
                        List.of(
                                System.getProperty("java.home") + "/bin/java",
                                "-XX:TieredStopAtLevel=1",
                                "-XX:+UseSerialGC"));
        command.addAll(List.of(arguments));
        Path log = folder.resolve("output.log");
        Process process =
                new ProcessBuilder(command)
                        .directory(folder.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile())
                        .start();
        try {
            boolean succeeded = process.waitFor(10, TimeUnit.MINUTES) && process.exitValue() == 0;
            assertThat(succeeded).as("%s", Files.readString(log)).isTrue();
        } finally {
            process.destroyForcibly();
        }
    }

    @Override
    public void close() throws IOException {
        classes.close();
    }
}
