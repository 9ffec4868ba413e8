package io.mirach.ops.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code bin/mirach} in a made-up checkout, with a java and an mvn that only tell. */
@EnabledOnOs(OS.LINUX)
@Tag("slow")
class LauncherTest {
    private static final List<String> MODULES =
            List.of(
                    "raft",
                    "storage-client/library",
                    "storage-client/common",
                    "storage-client/backup",
                    "storage-client/gateway",
                    "storage-client/cli",
                    "storage-server",
                    "bench",
                    "ops",
                    "ops/testing/chaos");
    private static final List<String> TOOLS =
            List.of(
                    "sh",
                    "dirname",
                    "readlink",
                    "sed",
                    "awk",
                    "head",
                    "tail",
                    "find",
                    "touch",
                    "rm",
                    "mkdir",
                    "mv",
                    "grep",
                    "sleep",
                    "flock",
                    "cat",
                    "cp",
                    "mktemp");

    private record Run(int exitCode, String output) {}

    @TempDir Path temp;
    private Path checkout;
    private Path path;
    private final Map<String, String> environment = new TreeMap<>();

    @BeforeEach
    void makeCheckout() throws IOException {
        checkout = temp.resolve("check out");
        for (String module : MODULES) {
            Files.createDirectories(checkout.resolve(module + "/src/main/java"));
            Files.writeString(checkout.resolve(module + "/pom.xml"), "");
        }
        Files.writeString(checkout.resolve("pom.xml"), "");
        Path bin = Files.createDirectories(checkout.resolve("ops/bin"));
        Files.createDirectories(checkout.resolve("ops/conf"));
        // Tests run in the module's folder.
        Files.copy(Path.of("bin/mirach"), bin.resolve("mirach"));
        path = Files.createDirectories(temp.resolve("path"));
        for (String tool : TOOLS) {
            script(path.resolve(tool), "exec \"" + realTool(tool) + "\" \"$@\"\n");
        }
        script(
                path.resolve("mvn"),
                "echo \"mvn $*\" >> \""
                        + temp
                        + "/mvn-calls\"\nmkdir -p ops/target/mirach/lib\n"
                        + "for m in raft client-library client-common client-backup client-gateway storage-client storage-server bench ops chaos; do\n"
                        + "  touch ops/target/mirach/lib/mirach-$m-1.jar\ndone\n");
        environment.put("PATH", path.toString());
        environment.put("JAVA_HOME", jdk("17.0.2", true).toString());
    }

    private static void script(Path file, String text) throws IOException {
        Files.createDirectories(file.getParent());
        Files.writeString(file, "#!/bin/sh\n" + text);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    private static Path realTool(String tool) {
        Path usr = Path.of("/usr/bin", tool);
        return Files.exists(usr) ? usr : Path.of("/bin", tool);
    }

    private Path jdk(String version, boolean withCompiler) throws IOException {
        Path home = temp.resolve("jdk-" + version);
        script(
                home.resolve("bin/java"),
                "echo \"java of $0 in ${LC_ALL:-${LANG:-no}}\"\nprintf '<%s>\\n' \"$@\"\n");
        if (withCompiler) {
            script(home.resolve("bin/javac"), "exit 1\n");
        }
        Files.writeString(home.resolve("release"), "JAVA_VERSION=\"" + version + "\"\n");
        return home;
    }

    private Run run(String... args) throws IOException, InterruptedException {
        return run(checkout.resolve("ops/bin/mirach"), args);
    }

    private Run run(Path launcher, String... args) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(launcher.toString()));
        command.addAll(List.of(args));
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.environment().clear();
        builder.environment().putAll(environment);
        builder.redirectErrorStream(true).redirectInput(new File("/dev/null"));
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new Run(process.waitFor(), output);
    }

    private int builds() throws IOException {
        Path calls = temp.resolve("mvn-calls");
        return Files.exists(calls) ? Files.readAllLines(calls).size() : 0;
    }

    /** Time in files goes by seconds on some file systems; tests do not wait for it. */
    private static void makeNewer(Path file) throws IOException {
        Files.setLastModifiedTime(file, FileTime.from(Instant.now().plusSeconds(60)));
    }

    @Test
    void buildsOnceAndThenOnlyRuns() throws Exception {
        assertThat(run("status", "two words").output())
                .contains("building Mirach", "built Mirach in", "<status>\n<two words>\n");
        assertThat(run("status").output()).doesNotContain("building");
        assertThat(builds()).isEqualTo(1);
        assertThat(temp.resolve("mvn-calls"))
                .content()
                .contains("-Dmaven.test.skip=true", "package");
    }

    @Test
    void buildsAgainWhenASourceIsNewer() throws Exception {
        run("status");
        Path source = checkout.resolve("raft/src/main/java/A.java");
        Files.writeString(source, "");
        makeNewer(source);
        run("status");
        assertThat(builds()).isEqualTo(2);
    }

    @Test
    void buildsAgainWhenASourceWentOrAPomIsNewer() throws Exception {
        run("status");
        makeNewer(checkout.resolve("storage-server/src/main/java"));
        run("status");
        assertThat(builds()).isEqualTo(2);
        Files.setLastModifiedTime(
                checkout.resolve("storage-server/src/main/java"), FileTime.from(Instant.EPOCH));
        run("status");
        int before = builds();
        makeNewer(checkout.resolve("pom.xml"));
        run("status");
        assertThat(builds()).isEqualTo(before + 1);
    }

    @Test
    void buildsAgainForTheSourcesOfEachModule() throws Exception {
        run("status");
        for (String module : MODULES) {
            int before = builds();
            Path sources = checkout.resolve(module + "/src/main/java");
            makeNewer(sources);
            run("status");
            assertThat(builds()).as(module).isEqualTo(before + 1);
            Files.setLastModifiedTime(sources, FileTime.from(Instant.EPOCH));
        }
    }

    @Test
    void buildsAgainWhenAJarIsMissingButNotForATest() throws Exception {
        run("status");
        Path test = checkout.resolve("raft/src/test/java/ATest.java");
        Files.createDirectories(test.getParent());
        Files.writeString(test, "");
        makeNewer(test);
        run("status");
        assertThat(builds()).isEqualTo(1);
        Files.delete(checkout.resolve("ops/target/mirach/lib/mirach-bench-1.jar"));
        run("status");
        assertThat(builds()).isEqualTo(2);
    }

    @Test
    void aBuildThatFailsIsShownAndTriedAgain() throws Exception {
        script(
                path.resolve("mvn"),
                "echo '[INFO] fine so far'\necho '[ERROR] A.java:[1,1] oops'\nexit 1\n");
        for (int attempt = 0; attempt < 2; attempt++) {
            Run run = run("status");
            assertThat(run.exitCode()).isEqualTo(2);
            assertThat(run.output())
                    .contains(
                            "[ERROR] A.java:[1,1] oops", "error: the build failed", "remedy: read ")
                    .doesNotContain("fine so far", "<status>");
        }
    }

    @Test
    void needsJava17() throws Exception {
        environment.remove("JAVA_HOME");
        Run without = run("status");
        assertThat(without.exitCode()).isEqualTo(2);
        assertThat(without.output())
                .contains(
                        "error: Mirach needs Java 17 or newer; there is no java",
                        "remedy: install");
        for (String old : List.of("11.0.1", "1.8.0")) {
            environment.put("JAVA_HOME", jdk(old, true).toString());
            String major = old.equals("1.8.0") ? "8" : "11";
            assertThat(run("status").output())
                    .contains(
                            "Java 17 or newer", "jdk-" + old + "/bin/java is Java " + major + "\n");
        }
    }

    @Test
    void javaFromPathIsTakenWhenJavaHomeIsTooOld() throws Exception {
        environment.put("JAVA_HOME", jdk("11.0.1", true).toString());
        Files.createSymbolicLink(path.resolve("java"), jdk("21.0.1", true).resolve("bin/java"));
        assertThat(run("status").output()).contains("java of " + path.resolve("java"));
    }

    @Test
    void buildingNeedsAJdkAndMaven() throws Exception {
        environment.put("JAVA_HOME", jdk("17.0.9", false).toString());
        assertThat(run("status").output()).contains("error: building needs a JDK");
        environment.put("JAVA_HOME", jdk("17.0.2", true).toString());
        Files.delete(path.resolve("mvn"));
        assertThat(run("status").output()).contains("error: building needs Maven 3.8 or newer");
    }

    @Test
    void eachRoleHasItsFlagsAndTheUsersComeLast() throws Exception {
        environment.put("MIRACH_JAVA_OPTS", "-Xmx2g -Dx=y");
        assertThat(run("status").output())
                .contains("<-XX:TieredStopAtLevel=1>", "<-Djava.locale.providers=COMPAT>");
        String node = run("node", "start", "--config", "f").output();
        assertThat(node)
                .containsSubsequence(
                        "<-Xmx256m>", "<-XX:+UseG1GC>", "<-Xmx2g>\n<-Dx=y>", "<node>\n<start>")
                .contains("<-Djava.util.concurrent.ForkJoinPool.common.parallelism=2>")
                .contains("<-Djdk.httpclient.keepalive.timeout=20>")
                .contains("conf/logback.xml>")
                .doesNotContain("TieredStopAtLevel", "native-access");
        assertThat(run("node", "ls").output()).contains("conf/logback-cli.xml>");
        assertThat(run("gateway", "start").output()).contains("conf/logback.xml>");
        environment.put("JAVA_HOME", jdk("25.0.1", true).toString());
        assertThat(run("node", "start").output()).contains("<--enable-native-access=ALL-UNNAMED>");
        // Java would print a warning.
        assertThat(run("status").output()).doesNotContain("COMPAT");
    }

    @Test
    void onlyAGatewayIsMarkedAsAFlusher() throws Exception {
        run("status");
        // LD_PRELOAD cannot name a folder with a blank.
        checkout = Files.move(checkout, temp.resolve("checkout"));
        Path library = Files.createFile(checkout.resolve("ops/target/mirach/lib/io-flusher.so"));
        script(Path.of(environment.get("JAVA_HOME"), "bin/java"), "echo \"<$LD_PRELOAD>\"\n");
        assertThat(run("gateway", "start").output()).contains("<" + library.toRealPath() + ">");
        assertThat(run("gateway", "ls").output()).contains("<>");
    }

    private String startNode(String config, int memoryMib) throws Exception {
        // The launcher sorts the limits of machine and container.
        Files.writeString(path.resolve("sort"), "#!/bin/sh\necho " + memoryMib)
                .toFile()
                .setExecutable(true);
        return run(
                        "node",
                        "start",
                        "--config=" + Files.writeString(temp.resolve("a node.yaml"), config))
                .output();
    }

    @Test
    void memoryOfANodeFollowsItsDataDirs() throws Exception {
        for (String three :
                List.of(
                        "# data-dirs: [/a]\ndata-dirs: [/a, '/b,]', \"/c #\"] # or /d, /e\nendpoints: [x, y]\n",
                        "data-dirs:\r\n  - /a\r\n\r\n#  - /x\r\n  - /b,c\r\n  - /d\r\nendpoints:\r\n  - x\r\n",
                        "device-classes:\n  /a: x\ndata-dirs:\n- /a\n- /b\n- /c\ndevice-class: y\n",
                        "data-dirs: [/a, /b, /c]\ndevice-classes: {/a: x, /b: y}\n",
                        "data-dirs:\n  [/a,\n  /b,\n  /c,\n  ]\n",
                        "{\"name\": \"n\", \"data-dirs\":[\"/a\",\"/b\",\"/c\"], \"endpoints\": [\"x\"]}")) {
            assertThat(startNode(three, 8192))
                    .as(three)
                    .contains("<-Xms704m>", "<-Xmx704m>", "<-XX:MaxDirectMemorySize=352m>");
        }
        assertThat(startNode("data-dirs: [/a]", 8192)).contains("<-Xmx512m>", "MemorySize=256m>");
        String twelve = "data-dirs:\n" + "- /a\n".repeat(12);
        assertThat(startNode(twelve, 4096)).contains("<-Xmx1024m>");
        environment.put("MIRACH_JAVA_OPTS", "-Xmx1g");
        assertThat(startNode(twelve, 8192)).contains("<-Xms512m>", "MemorySize=784m>");
    }

    @Test
    void memoryLoopsAndArenasFollowCoresAsFarAsThereIsMemory() throws Exception {
        script(
                Path.of(environment.get("JAVA_HOME"), "bin/java"),
                "echo \"arenas=$MALLOC_ARENA_MAX $* \"\n");
        script(path.resolve("nproc"), "echo 32\n");
        assertThat(startNode("data-dirs: [/a]", 131_072))
                .contains("-Xms2048m -Xmx2048m", "arenas=8 ");
        assertThat(run("gateway", "start").output())
                .contains("max-loops=16 ", "-Xmx448m", "MemorySize=576m", "arenas=8 ");
        assertThat(startNode("data-dirs: [/a]", 2048)).contains("-Xmx320m", "arenas=2 ");
        assertThat(run("gateway", "start").output())
                .contains("max-loops=4 ", "-Xmx256m", "MemorySize=384m");
        environment.put("MIRACH_PLANNED_MIB", "2048");
        assertThat(startNode("data-dirs: [/a]", 131_072)).contains("-Xmx576m", "arenas=2 ");
        environment.put("MIRACH_PLANNED_MIB", "2Gi");
        assertThat(run("gateway", "start").output())
                .contains("is no number of MiB: 2Gi")
                .doesNotContain("-Xmx");
        environment.remove("MIRACH_PLANNED_MIB");
        environment.put("MIRACH_JAVA_OPTS", "-XX:ActiveProcessorCount=8");
        assertThat(startNode("data-dirs: [/a]", 131_072)).contains("-Xmx512m", "arenas=2 ");
    }

    @Test
    void javaGetsALocaleThatHasUmlauts() throws Exception {
        run("status");
        for (String unfit : List.of("C", "POSIX", "xx_YY.UTF-8")) {
            environment.put("LANG", unfit);
            assertThat(run("status").output()).contains(" in C.UTF-8\n");
        }
        environment.put("LANG", "C.UTF-8");
        assertThat(run("status").output()).contains(" in C.UTF-8\n");
        // One part that is missing, as ssh sends it, and Java knows ASCII only.
        environment.put("LC_TIME", "xx_YY.UTF-8");
        assertThat(run("status").output()).contains(" in C.UTF-8\n");
        environment.put("LC_ALL", "C");
        assertThat(run("status").output()).contains(" in C.UTF-8\n");
    }

    @Test
    void temporaryFilesGoWhereTheUserSays() throws Exception {
        assertThat(run("status").output()).contains("<-Djava.io.tmpdir=/tmp>");
        environment.put("TMPDIR", Files.createDirectory(temp.resolve("own tmp")).toString());
        assertThat(run("status").output()).contains("<-Djava.io.tmpdir=" + temp + "/own tmp>");
    }

    /** A java that writes the files that it is told to, as one that makes an archive does. */
    private void letJavaMakeArchives() throws IOException {
        Path java = Path.of(environment.get("JAVA_HOME"), "bin/java");
        script(
                java,
                """
                for word; do
                  case $word in
                    -XX:DumpLoadedClassList=*) echo 'A\n@lambda-proxy A b' >"${word#*=}" ;;
                    -Xshare:dump) dump=1 ;;
                    -XX:SharedClassListFile=*) list=${word#*=} ;;
                    -XX:SharedArchiveFile=*) [ -z "${dump:-}" ] || cat "$list" >"${word#*=}" ;;
                  esac
                  echo "<$word>"
                done
                echo "$*" >>"%s/java-calls"
                """
                        .formatted(temp));
    }

    private long archivesMade() throws IOException {
        Path calls = temp.resolve("java-calls");
        return Files.exists(calls)
                ? Files.readAllLines(calls).stream().filter(c -> c.contains("-Xshare:dump")).count()
                : 0;
    }

    private Path archive() {
        return checkout.resolve("ops/target/mirach/archive/java-17.0.2.jsa");
    }

    @Test
    void aBuildMakesTheArchiveThatEveryRoleIsGiven() throws Exception {
        letJavaMakeArchives();
        run("status");
        assertThat(archive()).hasContent("A");
        for (String[] role : new String[][] {{"status"}, {"node", "start"}, {"bench"}}) {
            assertThat(run(role).output())
                    .contains("<-XX:SharedArchiveFile=" + archive() + ">")
                    .containsSubsequence(
                            "<-Xshare:auto>", "<-Xlog:cds*=off>", "<io.mirach.cli.MirachCli>");
        }
        assertThat(archivesMade()).isEqualTo(1);
        assertThat(archive().getParent()).isDirectoryNotContaining("glob:**.new");
    }

    @Test
    void noStartMakesAnArchiveButPrepareDoes() throws Exception {
        letJavaMakeArchives();
        run("status");
        Files.delete(archive());
        run("node", "start");
        run("gateway", "start");
        assertThat(archivesMade()).isEqualTo(1);
        Run prepare = run("prepare");
        assertThat(prepare.exitCode()).isZero();
        assertThat(prepare.output()).isEmpty();
        assertThat(archive()).hasContent("A");
    }

    @Test
    void anArchiveThatCannotBeMadeHindersNothingAndPrepareSaysSo() throws Exception {
        script(
                Path.of(environment.get("JAVA_HOME"), "bin/java"),
                "case \"$*\" in *io.mirach.cli.MirachCli*) echo ran ;;"
                        + " *) echo noise; exit 134 ;; esac\n");
        assertThat(run("status").output()).contains("ran").doesNotContain("noise");
        Run prepare = run("prepare");
        assertThat(prepare.exitCode()).isEqualTo(2);
        assertThat(prepare.output()).contains("error: no class-data archive", "remedy: ");
        assertThat(archive().getParent()).isEmptyDirectory();
    }

    @Test
    void aDistributionRunsFromItsOwnLibAndByALink() throws Exception {
        Path home = temp.resolve("mirach-1");
        Path lib = Files.createDirectories(home.resolve("lib"));
        Files.createFile(lib.resolve("mirach-raft-1.jar"));
        Files.createDirectories(home.resolve("bin"));
        Files.copy(Path.of("bin/mirach"), home.resolve("bin/mirach"));
        Path link =
                Files.createSymbolicLink(temp.resolve("mirach"), Path.of("mirach-1/bin/mirach"));
        Files.writeString(lib.resolve("commit"), "0123abcd\n");
        assertThat(run(link, "status").output())
                .contains(
                        "<-Dmirach.commit=0123abcd>", "<-Dmirach.home=" + home.toRealPath() + ">");
        assertThat(builds()).isZero();
    }

    /** Java would split its list of jars there. */
    @Test
    void aDistributionRunsFromAFolderWithAColon() throws Exception {
        Path home = temp.resolve("mirach: 1");
        Path lib = Files.createDirectories(home.resolve("lib"));
        Files.createFile(lib.resolve("mirach-raft-1.jar"));
        Files.createDirectories(home.resolve("bin"));
        Files.copy(Path.of("bin/mirach"), home.resolve("bin/mirach"));
        script(
                Path.of(environment.get("JAVA_HOME"), "bin/java"),
                "ls \"${CLASSPATH%%:*}\" && echo \"$CLASSPATH\"\n");
        script(path.resolve("ls"), "exec /bin/ls \"$@\"\n");
        Run run = run(home.resolve("bin/mirach"), "status");
        assertThat(run.exitCode()).as(run.output()).isZero();
        assertThat(run.output()).doesNotContain("mirach: 1");
    }

    /** Java 21 would refuse the class-data archive. */
    @Test
    void theClassPathBeginsWithRaftAndNamesNoJarTwice() throws Exception {
        Path lib = Files.createDirectories(temp.resolve("home/lib")).toRealPath();
        for (String name : List.of("z.jar", "mirach-raft-1.jar", "a.jar")) {
            Files.createFile(lib.resolve(name));
        }
        Path launcher = Files.createDirectories(temp.resolve("home/bin")).resolve("mirach");
        Files.copy(Path.of("bin/mirach"), launcher);
        script(Path.of(environment.get("JAVA_HOME"), "bin/java"), "echo \"$CLASSPATH\"\n");
        assertThat(run(launcher, "status").output().strip().replace(lib + "/", ""))
                .isEqualTo("mirach-raft-1.jar:a.jar:z.jar");
    }

    @Test
    void aCopyWithoutJarsAndSourcesSaysSo() throws Exception {
        Path alone = Files.createDirectories(temp.resolve("alone/bin")).resolve("mirach");
        Files.copy(Path.of("bin/mirach"), alone);
        Run run = run(alone, "status");
        assertThat(run.exitCode()).isEqualTo(2);
        assertThat(run.output()).contains("error: neither jars nor sources");
    }
}
