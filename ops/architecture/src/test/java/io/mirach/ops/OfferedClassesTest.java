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
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Programs that were compiled against the Java client of a release link to this one. Offered are
 * the public classes of two packages, and all types that their public members name.
 */
@Tag("slow")
class OfferedClassesTest {
    private static final Set<String> PACKAGES = Set.of("io.mirach.client", "io.mirach.admin");
    private static final String SOURCES = "storage-client/src/main/java";

    // The changelog tells of it.
    private static final Map<String, List<String>> KNOWN =
            Map.of(
                    "1b2df19",
                    List.of(
                            "io.mirach.admin.CreateVolumeRequest.extentBytes: METHOD_RETURN_TYPE_CHANGED"));

    @TempDir Path folder;

    @ParameterizedTest
    @ValueSource(strings = {"1b2df19", "40e3af86", "d098770d"})
    void allThatAReleaseOfferedIsStillThere(String release) throws Exception {
        Path released = compile(release);
        Path present =
                Path.of(
                        MirachClient.class
                                .getProtectionDomain()
                                .getCodeSource()
                                .getLocation()
                                .toURI());
        Set<String> offered = new HashSet<>();
        new ClassFileImporter()
                .importPath(released).stream()
                        .filter(
                                type ->
                                        PACKAGES.contains(type.getPackageName())
                                                || type.isEquivalentTo(Pem.class))
                        .forEach(type -> offer(type, offered));
        assertThat(offered).contains("io.mirach.client.VolumeIo", "io.mirach.model.Volume");

        JarArchiveComparatorOptions options = new JarArchiveComparatorOptions();
        // Bridge methods keep older return types.
        options.setIncludeSynthetic(true);
        List<String> breaks = new ArrayList<>();
        for (JApiClass type :
                new JarArchiveComparator(options)
                        .compare(pack(released, release), pack(present, "present"))) {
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

    /** The offered packages, and what they need, from this repository's history. */
    private Path compile(String release) throws IOException, InterruptedException {
        Path sources = folder.resolve(SOURCES);
        assumeTrue(
                shell("git cat-file -e $1", release),
                "needs git, and commit " + release + " in this checkout's history");
        assertThat(
                        shell(
                                "git -C ../.. archive $1 $2 | tar -x -C \"$3\"",
                                release,
                                SOURCES,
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

    private JApiCmpArchive pack(Path classes, String name) {
        if (Files.isRegularFile(classes)) {
            return new JApiCmpArchive(classes.toFile(), name);
        }
        Path jar = folder.resolve(name + ".jar");
        tool("jar", "c0f", jar.toString(), "-C", classes.toString(), ".");
        return new JApiCmpArchive(jar.toFile(), name);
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
