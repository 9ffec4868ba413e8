package io.mirach.ops.packages;

import static io.mirach.ops.clients.TestCluster.QUICK_START;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.mirach.protocol.Json;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** What {@code ops/package} makes of the assembled distribution. */
@EnabledOnOs(OS.LINUX)
class PackagesIT {
    private static final Path HOME = Path.of(System.getProperty("mirach.home"));
    private static final String NATIVE_LIBRARY = ".*\\.(so|dll|jnilib)";
    private static final YAMLMapper YAML = new YAMLMapper();

    /** The packages stay here, for CI to compare them with those of a second build. */
    private static final Path MADE = Path.of("target/packages");

    @TempDir static Path temp;

    /** The unpacked packages by name; each has its control files in DEBIAN. */
    private static final Map<String, Path> PACKAGES = new TreeMap<>();

    @BeforeAll
    static void makeAndUnpack() throws Exception {
        for (String tool : List.of("dpkg-deb", "mvn", "bash", "openssl", "rpmbuild")) {
            assumeTrue(isOnPath(tool), "'" + tool + "' is not installed");
        }
        String key = temp.resolve("release.key").toString();
        run("openssl", "genpkey", "-algorithm", "ed25519", "-out", key);
        run("openssl", "pkey", "-in", key, "-pubout", "-out", publicKey());
        run(
                "sh",
                "-c",
                "../../package --from \"$0\" --to \"$1\" --sign \"$2\" --rpm --chart"
                        + " --sidecar-registry sidecars.example"
                        + " --image-registry own.example:5000/a",
                HOME.toString(),
                MADE.toString(),
                key);
        for (Path file : filesBelow(MADE)) {
            if (file.toString().endsWith(".deb")) {
                String name = run("dpkg-deb", "--field", file.toString(), "Package").strip();
                Path folder = temp.resolve(name);
                run("dpkg-deb", "--raw-extract", file.toString(), folder.toString());
                PACKAGES.put(name, folder);
            }
        }
        assertThat(PACKAGES)
                .containsOnlyKeys(
                        "mirach-cinder",
                        "mirach-client",
                        "mirach-common",
                        "mirach-gateway",
                        "mirach-node");
    }

    @Test
    void theyHoldNeitherBenchmarksNorFaultTests() throws IOException {
        List<String> classes = new ArrayList<>();
        for (Path file : filesBelow(opt())) {
            assertThat(opt().relativize(file).toString()).doesNotContain("chaos", "jmh");
            if (file.toString().endsWith(".jar")) {
                classes.addAll(entries(file));
            }
        }
        assertThat(classes)
                .contains("io/mirach/ops/dev/DevCommand.class", "org/rocksdb/RocksDB.class")
                .noneMatch(c -> c.startsWith("io/mirach/ops/chaos/"))
                .noneMatch(c -> c.startsWith("org/openjdk/jmh/"))
                .noneMatch(c -> c.matches("io/mirach/bench/[^/]+\\.class"));
    }

    @Test
    void theyHoldEveryClassOfOursThatTheirClassesUse() throws Exception {
        List<String> jdeps =
                new ArrayList<>(List.of(System.getProperty("java.home") + "/bin/jdeps"));
        jdeps.addAll(List.of("-J" + QUICK_START, "-verbose:class", "--regex", "io\\.mirach\\..*"));
        for (Path jar : filesBelow(opt())) {
            String name = jar.getFileName().toString();
            if (name.matches("mirach-.*\\.jar")) {
                assertThat(entries(jar)).isEqualTo(entries(HOME.resolve("lib/" + name)));
                jdeps.add(jar.toString());
            }
        }
        assertThat(run(jdeps.toArray(String[]::new)).lines())
                .anyMatch(use -> use.contains("-> io.mirach.bench.nvme.NvmeHost "))
                .filteredOn(use -> use.endsWith("not found"))
                .isEmpty();
    }

    @Test
    void theyHoldNativeLibrariesForThisMachineOnly() throws IOException {
        List<String> libraries = new ArrayList<>();
        for (Path file : filesBelow(opt())) {
            String name = file.getFileName().toString();
            if (name.endsWith(".jar")) {
                entries(file).stream()
                        .filter(e -> e.matches(NATIVE_LIBRARY))
                        .forEach(libraries::add);
            } else if (name.matches(NATIVE_LIBRARY)) {
                libraries.add(name);
            }
        }
        assertThat(libraries)
                .filteredOn(l -> l.contains("zstd"))
                .containsExactly("libzstd-jni-" + System.getProperty("os.arch") + ".so");
        boolean arm = System.getProperty("os.arch").equals("aarch64");
        assertThat(libraries)
                .filteredOn(l -> l.contains("rocksdbjni"))
                .containsExactly("librocksdbjni-linux" + (arm ? "-aarch64" : "64") + ".so");
        assertThat(libraries)
                .noneMatch(l -> l.matches(".*(osx|macos|windows|win64|musl).*"))
                .noneMatch(l -> l.matches(arm ? ".*x86.*" : ".*(aarch|arm).*"));
    }

    @Test
    void alertsAndDashboardsAreWhereTheManualSays() {
        Path conf = PACKAGES.get("mirach-common").resolve("opt/mirach/conf");
        assertThat(conf.resolve("prometheus/alerts.yml")).isNotEmptyFile();
        for (String dashboard : List.of("cluster", "node", "volume")) {
            assertThat(conf.resolve("grafana/" + dashboard + ".json")).isNotEmptyFile();
        }
    }

    @Test
    void theyHoldWhatMappedDisksNeed() {
        assertThat(
                        PACKAGES.get("mirach-client")
                                .resolve("usr/lib/systemd/system/mirach-disks.service"))
                .content()
                .contains("ExecStart=/opt/mirach/bin/mirach-disks ");
        assertThat(opt().resolve("bin/mirach-disks")).isExecutable();
        assertThat(opt().resolve("lib/io-flusher.so").toFile().exists())
                .isEqualTo(Files.exists(HOME.resolve("lib/io-flusher.so")));
    }

    @Test
    void theCinderDriverIsWherePythonLooksAndItsRuleWhereUdevDoes() {
        Path lib = PACKAGES.get("mirach-cinder").resolve("usr/lib");
        assertThat(lib.resolve("python3/dist-packages/mirach_cinder/driver.py")).isNotEmptyFile();
        assertThat(lib.resolve("udev/rules.d/60-mirach-nvme.rules")).isNotEmptyFile();
        assertThat(lib.resolve("systemd/system/nova-compute.service.d/mirach.conf"))
                .isNotEmptyFile();
        assertThat(PACKAGES.get("mirach-cinder").resolve("etc/libvirt/hooks/qemu.d/mirach"))
                .isExecutable();
    }

    @Test
    void theGatewayHasTheRulesThatLibvirtsAppArmorProfileIncludes() {
        assertThat(
                        PACKAGES.get("mirach-gateway")
                                .resolve("etc/apparmor.d/abstractions/libvirt-qemu.d/mirach"))
                .hasSameTextualContentAs(opt().resolve("conf/libvirt-qemu.apparmor"));
    }

    @Test
    void theConfigurationIsTheAdministrators() throws IOException {
        for (String service : List.of("node", "gateway")) {
            Path folder = PACKAGES.get("mirach-" + service);
            String file = "/etc/mirach/" + service + ".yaml";
            Set<String> shipped = new TreeSet<>();
            for (Path each : filesBelow(folder.resolve("etc"))) {
                shipped.add("/" + folder.relativize(each));
            }
            assertThat(shipped).contains(file);
            assertThat(Files.readAllLines(folder.resolve("DEBIAN/conffiles")))
                    .containsExactlyInAnyOrderElementsOf(shipped);
            assertThat(folder.resolve(file.substring(1)))
                    .hasSameTextualContentAs(HOME.resolve("conf/" + service + ".yaml.example"));
        }
    }

    @Test
    void scriptsCanBeRead() throws Exception {
        int scripts = 0;
        for (Path folder : PACKAGES.values()) {
            for (Path file : filesBelow(folder.resolve("DEBIAN"))) {
                if (file.getFileName().toString().matches("(pre|post)(inst|rm)")) {
                    run("sh", "-n", file.toString());
                    assertThat(file).isExecutable().content().doesNotContain("@SERVICE@");
                    scripts++;
                }
            }
        }
        assertThat(scripts).isEqualTo(9);
        Path client = PACKAGES.get("mirach-client");
        run(
                "bash",
                "-n",
                client.resolve("usr/share/bash-completion/completions/mirach").toString());
    }

    @Test
    void theInstalledCommandKnowsWhatUsersNeedAndHasAPageForIt() throws Exception {
        String help = run(opt().resolve("bin/mirach").toString(), "--help");
        assertThat(help).contains("volume", "dev", "bench").doesNotContain("chaos");
        assertThat(PACKAGES.get("mirach-client").resolve("usr/share/man/man1").toFile().list())
                .contains(
                        "mirach.1.gz", "mirach-volume.1.gz", "mirach-node.1.gz", "mirach-dev.1.gz");
    }

    @Test
    void theInstalledCommandNamesItsCommitIfTheSourcesHaveOne() throws Exception {
        String commit = run("../../packaging/commit").strip();
        assertThat(run(opt().resolve("bin/mirach").toString(), "--version"))
                .startsWith("mirach " + debianVersion().split("[+~]", 2)[0])
                .contains(commit.isEmpty() ? "\nJava" : " (commit " + commit + ")\nJava");
    }

    @Test
    void dpkgTakesThemAsAnUpgradeOfEarlierBuilds() throws Exception {
        for (String earlier : List.of("0.1.0~snapshot20991231000000", "0.5.0+20260101000000")) {
            run("dpkg", "--compare-versions", debianVersion(), "gt", earlier);
        }
    }

    @Test
    void rpmInstallsUpgradesAndErasesThem() throws Exception {
        assumeTrue(System.getProperty("user.name").equals("root"), "this needs root");
        run("../rpms", MADE.toString());
    }

    @Test
    void theChartPullsFromTheRegistriesThatItWasGiven() throws Exception {
        String values = run("sh", "-c", "tar -xzOf " + MADE + "/mirach-*.tgz mirach/values.yaml");
        ObjectNode expected = (ObjectNode) YAML.readTree(new File("../../helm/mirach/values.yaml"));
        expected.withObject("/image").put("registry", "own.example:5000/a");
        expected.withObject("/sidecars").put("registry", "sidecars.example");
        assertThat(YAML.readTree(values)).isEqualTo(expected);
    }

    @Test
    void aReleaseNeedsAKeyAndTheSidecarsRegistry() throws Exception {
        Map<String, String> refusals =
                Map.of(
                        "--release --sidecar-registry a.example", "add --sign",
                        "--release --sign key", "add --sidecar-registry",
                        "--sidecar-registry a.example", "add --chart",
                        "--chart --image-registry https://a.example", "is no registry");
        for (Map.Entry<String, String> each : refusals.entrySet()) {
            String command = "../../package --to \"$0\"/none " + each.getKey() + "; [ $? = 2 ]";
            assertThat(run("sh", "-c", command, temp.toString())).contains(each.getValue());
        }
    }

    @Test
    void oneListHasTheChecksumsOfAllPackages() throws IOException {
        assertThat(Files.readAllLines(MADE.resolve("SHA256SUMS")))
                .map(line -> MADE.resolve(line.substring(line.indexOf("mirach-"))))
                .containsExactlyInAnyOrderElementsOf(
                        filesBelow(MADE).stream()
                                .filter(file -> !file.toString().contains("SHA256SUMS"))
                                .toList());
    }

    @Test
    void theyHoldTheManualWhoseLinksAreTested() throws Exception {
        Path manual = Files.createDirectory(temp.resolve("manual"));
        run("../../packaging/manual", manual.toString());
        assertThat(filesBelow(manual))
                .isNotEmpty()
                .allSatisfy(
                        file ->
                                assertThat(opt().resolve(manual.relativize(file)))
                                        .hasSameBinaryContentAs(file));
    }

    @Test
    void anInstallationOfEitherKindVerifiesItself() throws Exception {
        Path unpacked = Files.createDirectory(temp.resolve("unpacked"));
        run(
                "sh",
                "-c",
                "cd \"$0\" && sha256sum --check SHA256SUMS && tar -xzf mirach-*.tar.gz -C \"$1\" --strip-components=1",
                MADE.toString(),
                unpacked.toString());
        for (Path home : List.of(opt(), unpacked)) {
            assertThat(
                            run(
                                    home.resolve("bin/mirach").toString(),
                                    "verify-install",
                                    "--key",
                                    publicKey()))
                    .contains("the signature is good");
        }
    }

    @Test
    void theApisDescriptionIsShippedWithItsTexts() throws IOException {
        JsonNode api = Json.mapper().readTree(opt().resolve("docs/openapi.json").toFile());
        assertThat(api.at("/info/version").asText()).matches("\\d+\\..*");
        assertThat(api.at("/components/schemas/VolumeView/description").asText()).isNotEmpty();
    }

    @Test
    void theSbomHasEveryJarByItsChecksumAndLicence() throws IOException {
        JsonNode sbom = Json.mapper().readTree(opt().resolve("sbom.cdx.json").toFile());
        List<JsonNode> components = new ArrayList<>(List.of(sbom.at("/metadata/component")));
        sbom.get("components").forEach(components::add);
        assertThat(components).allSatisfy(each -> assertThat(each.path("licenses")).isNotEmpty());
        assertThat(components.stream().map(each -> each.at("/hashes/0/content").asText()))
                .containsExactlyInAnyOrderElementsOf(
                        Files.readAllLines(opt().resolve("SHA256SUMS")).stream()
                                .filter(line -> line.endsWith(".jar"))
                                .map(line -> line.substring(0, line.indexOf(' ')))
                                .toList());
        assertThat(sbom.toString())
                .contains("pkg:maven/org.rocksdb/rocksdbjni@")
                .doesNotContain("jmh-core");
    }

    private static String debianVersion() throws Exception {
        Path control = PACKAGES.get("mirach-common").resolve("DEBIAN/control");
        return run("sed", "-n", "s/^Version: //p", control.toString()).strip();
    }

    private static String publicKey() {
        return temp.resolve("release.pub").toString();
    }

    private static Path opt() {
        return PACKAGES.get("mirach-common").resolve("opt/mirach");
    }

    private static List<String> entries(Path jar) throws IOException {
        try (ZipFile file = new ZipFile(jar.toFile())) {
            return file.stream().map(Object::toString).toList();
        }
    }

    private static List<Path> filesBelow(Path folder) throws IOException {
        try (Stream<Path> tree = Files.walk(folder)) {
            return tree.filter(Files::isRegularFile).toList();
        }
    }

    private static boolean isOnPath(String tool) {
        return Stream.of(System.getenv("PATH").split(File.pathSeparator))
                .anyMatch(folder -> Files.isExecutable(Path.of(folder, tool)));
    }

    private static String run(String... words) throws Exception {
        ProcessBuilder builder = new ProcessBuilder(words).redirectErrorStream(true);
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.redirectInput(new File("/dev/null"));
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(String.join(" ", words) + "\n" + output).isZero();
        return output;
    }
}
