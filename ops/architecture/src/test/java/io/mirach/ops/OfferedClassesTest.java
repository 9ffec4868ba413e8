package io.mirach.ops;

import static japicmp.model.JApiCompatibilityChangeType.METHOD_ABSTRACT_NOW_DEFAULT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.mirach.client.MirachClient;
import io.mirach.tls.Pem;
import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.model.JApiClass;
import japicmp.model.JApiCompatibility;
import java.io.IOException;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.jar.JarFile;
import java.util.spi.ToolProvider;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Programs that were compiled against the Java client of a release link to this one. Offered are
 * the public classes of two packages, and all types that their public members name. From 63907989
 * on, offered records also keep their components, which record patterns list.
 */
@Tag("slow")
class OfferedClassesTest {
    private static final Set<String> PACKAGES = Set.of("io.mirach.client", "io.mirach.admin");

    // They have no library module, and their records have changed since.
    private static final Set<String> BEFORE_LIBRARY = Set.of("1b2df19", "40e3af86", "d098770d");

    // The changelog tells of it.
    private static final Map<String, List<String>> KNOWN =
            Map.of(
                    "1b2df19",
                    List.of(
                            "io.mirach.admin.CreateVolumeRequest.extentBytes: METHOD_RETURN_TYPE_CHANGED"));

    private static final String LATEST = "ac9cba74";

    // Types that are meant for other programs, and that the latest release lacks.
    private static final Set<String> NEWLY_OFFERED = Set.of();

    private static Path present;

    @TempDir Path folder;

    @BeforeAll
    static void findThePresentJar(@TempDir Path shared) throws URISyntaxException {
        Path classes =
                Path.of(
                        MirachClient.class
                                .getProtectionDomain()
                                .getCodeSource()
                                .getLocation()
                                .toURI());
        present = Files.isRegularFile(classes) ? classes : pack(classes, shared);
    }

    @ParameterizedTest
    @ValueSource(strings = {"1b2df19", "40e3af86", "d098770d", "63907989", LATEST})
    void allThatAReleaseOfferedIsStillThere(String release) throws Exception {
        Path released = jarOf(release);
        Set<String> offered = offeredBy(released);

        JarArchiveComparatorOptions options = new JarArchiveComparatorOptions();
        // Bridge methods keep older return types.
        options.setIncludeSynthetic(true);
        List<String> breaks = new ArrayList<>();
        for (JApiClass type :
                new JarArchiveComparator(options)
                        .compare(
                                new JApiCmpArchive(released.toFile(), release),
                                new JApiCmpArchive(present.toFile(), "present"))) {
            String name = type.getFullyQualifiedName();
            if (offered.contains(name)) {
                note(name, type, breaks);
                note(name, type.getSuperclass(), breaks);
                type.getInterfaces().forEach(each -> note(name, each, breaks));
                type.getConstructors().forEach(each -> note(name + ".new", each, breaks));
                type.getMethods().forEach(each -> note(name + "." + each.getName(), each, breaks));
                type.getFields().forEach(each -> note(name + "." + each.getName(), each, breaks));
            }
        }
        assertThat(breaks).isEqualTo(KNOWN.getOrDefault(release, List.of()));
        if (!BEFORE_LIBRARY.contains(release)) {
            assertThat(changedRecords(released, offered))
                    .as("put new data into `options`, beside the record, or into a new type")
                    .isEmpty();
        }
    }

    @Test
    void noTypeIsOfferedByAccident() throws Exception {
        Set<String> added = offeredBy(present);
        added.removeAll(offeredBy(jarOf(LATEST)));

        assertThat(added)
                .as("move a wire type to an internal package, and name it in no offered signature")
                .containsExactlyInAnyOrderElementsOf(NEWLY_OFFERED);
    }

    private static Set<String> offeredBy(Path library) throws IOException {
        Set<String> offered = new TreeSet<>();
        try (JarFile jar = new JarFile(library.toFile())) {
            new ClassFileImporter()
                    .importJar(jar).stream()
                            .filter(
                                    type ->
                                            PACKAGES.contains(type.getPackageName())
                                                    || type.isEquivalentTo(Pem.class))
                            .forEach(type -> offer(type, offered));
        }
        assertThat(offered).contains("io.mirach.client.VolumeIo", "io.mirach.model.Volume");
        return offered;
    }

    private static List<String> changedRecords(Path released, Set<String> offered)
            throws IOException, ClassNotFoundException {
        ClassLoader tests = OfferedClassesTest.class.getClassLoader();
        ClassLoader dependencies =
                new ClassLoader(tests) {
                    @Override
                    protected Class<?> loadClass(String name, boolean resolve)
                            throws ClassNotFoundException {
                        if (name.startsWith("io.mirach.")) {
                            throw new ClassNotFoundException(name);
                        }
                        return super.loadClass(name, resolve);
                    }
                };
        List<String> changed = new ArrayList<>();
        try (URLClassLoader loader =
                new URLClassLoader(new URL[] {released.toUri().toURL()}, dependencies)) {
            for (String name : offered) {
                Optional<String> before = components(loader.loadClass(name));
                Optional<String> now = components(tests.loadClass(name));
                if (before.isPresent() && !before.equals(now)) {
                    changed.add(name + ": " + before.get() + " became " + now.orElse("a class"));
                }
            }
        }
        return changed;
    }

    private static Optional<String> components(Class<?> type) {
        return Optional.ofNullable(type.getRecordComponents())
                .map(
                        all ->
                                Stream.of(all)
                                        .map(
                                                each ->
                                                        each.getGenericType().getTypeName()
                                                                + " "
                                                                + each.getName())
                                        .collect(Collectors.joining(", ", "(", ")")));
    }

    private static void note(String name, JApiCompatibility part, List<String> breaks) {
        part.getCompatibilityChanges().stream()
                .filter(change -> !change.isBinaryCompatible())
                // Callers and implementations of such a method link as before.
                .filter(change -> change.getType() != METHOD_ABSTRACT_NOW_DEFAULT)
                .forEach(change -> breaks.add(name + ": " + change.getType()));
    }

    private static void offer(JavaClass type, Set<String> offered) {
        if (!type.getName().startsWith("io.mirach.")
                || !isPublic(type)
                || !offered.add(type.getName())) {
            return;
        }
        type.getAllMembers().stream()
                .filter(member -> member.getModifiers().contains(JavaModifier.PUBLIC))
                .flatMap(member -> member.getAllInvolvedRawTypes().stream())
                .forEach(used -> offer(used, offered));
        type.getAllClassesSelfIsAssignableTo().forEach(used -> offer(used, offered));
    }

    private static boolean isPublic(JavaClass type) {
        return type.getModifiers().contains(JavaModifier.PUBLIC)
                && type.getEnclosingClass().map(OfferedClassesTest::isPublic).orElse(true);
    }

    /** Compiled once, and then kept in the cache that the scripts under {@code ops} use. */
    private Path jarOf(String release) throws IOException, InterruptedException {
        Path cache =
                variable("MIRACH_CACHE")
                        .or(() -> variable("XDG_CACHE_HOME").map(all -> all.resolve("mirach")))
                        .orElse(Path.of(System.getProperty("user.home"), ".cache", "mirach"))
                        .resolve("offered");
        Path jar = cache.resolve("%s-%08x.jar".formatted(release, PACKAGES.hashCode()));
        if (!Files.exists(jar)) {
            byte[] packed = Files.readAllBytes(pack(compile(release), folder));
            Path draft = Files.createTempFile(Files.createDirectories(cache), release, ".new");
            Files.write(draft, packed, StandardOpenOption.SYNC);
            Files.move(draft, jar, StandardCopyOption.ATOMIC_MOVE);
        }
        return jar;
    }

    private static Optional<Path> variable(String name) {
        return Optional.ofNullable(System.getenv(name))
                .filter(value -> !value.isEmpty())
                .map(Path::of);
    }

    /** The offered packages, and what they need, from this repository's history. */
    private Path compile(String release) throws IOException, InterruptedException {
        String module =
                BEFORE_LIBRARY.contains(release) ? "storage-client" : "storage-client/library";
        Path sources = folder.resolve(module + "/src/main/java");
        assumeTrue(
                shell("git cat-file -e $1", release),
                "needs git, and commit " + release + " in this checkout's history");
        assertThat(
                        shell(
                                "git -C ../.. archive $1 $2 | tar -x -C \"$3\"",
                                release,
                                folder.relativize(sources).toString(),
                                folder.toString()))
                .isTrue();
        Path classes = folder.resolve("classes");
        List<String> arguments =
                new ArrayList<>(List.of("-proc:none", "-nowarn", "-Xprefer:source"));
        arguments.addAll(List.of("-encoding", "UTF-8", "--release", "17"));
        arguments.addAll(List.of("-sourcepath", sources.toString(), "-d", classes.toString()));
        for (String name : PACKAGES) {
            try (Stream<Path> files = Files.list(sources.resolve(name.replace('.', '/')))) {
                files.filter(Files::isRegularFile).forEach(file -> arguments.add(file.toString()));
            }
        }
        tool("javac", arguments.toArray(String[]::new));
        return classes;
    }

    private static Path pack(Path classes, Path into) {
        Path jar = into.resolve("classes.jar");
        tool("jar", "c0f", jar.toString(), "-C", classes.toString(), ".");
        return jar;
    }

    private static void tool(String name, String... arguments) {
        assertThat(
                        ToolProvider.findFirst(name)
                                .orElseThrow()
                                .run(System.out, System.err, arguments))
                .as(name)
                .isZero();
    }

    private static boolean shell(String script, String... arguments)
            throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("sh", "-c", script, "sh"));
        command.addAll(List.of(arguments));
        return new ProcessBuilder(command)
                        .redirectError(ProcessBuilder.Redirect.INHERIT)
                        .start()
                        .waitFor()
                == 0;
    }
}
