import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.mirach.model.trust.Sha256;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;

/**
 * Makes a distribution's SBOM (CycloneDX) that of a package: it names the jars that TrimJars has
 * left, by the checksums that they have now. {@code ops/package} runs it.
 */
final class TrimSbom {
    /**
     * @param args the distribution's SBOM, and the package's folder
     */
    public static void main(String[] args) throws IOException {
        ObjectMapper json = new ObjectMapper();
        ObjectNode sbom = (ObjectNode) json.readTree(Path.of(args[0]).toFile());
        Path lib = Path.of(args[1], "lib");
        sbom.remove("serialNumber");
        sbom.withArray("components").removeIf(component -> !Files.exists(jar(lib, component)));

        Set<String> kept = new HashSet<>();
        kept.add(rehash(lib, sbom.withObject("/metadata/component")));
        for (JsonNode component : sbom.get("components")) {
            kept.add(rehash(lib, (ObjectNode) component));
        }
        sbom.withArray("dependencies").removeIf(each -> !kept.contains(each.get("ref").asText()));
        for (JsonNode each : sbom.get("dependencies")) {
            ((ObjectNode) each).withArray("dependsOn").removeIf(on -> !kept.contains(on.asText()));
        }
        json.writerWithDefaultPrettyPrinter()
                .writeValue(Path.of(args[1], "sbom.cdx.json").toFile(), sbom);
    }

    private static Path jar(Path lib, JsonNode component) {
        String classifier =
                component.get("purl").asText().replaceFirst(".*[?&]classifier=([^&]*).*|.*", "-$1");
        return lib.resolve(
                component.get("name").asText()
                        + "-"
                        + component.get("version").asText()
                        + (classifier.equals("-") ? "" : classifier)
                        + ".jar");
    }

    /** Another's jar that was trimmed has the whole one as its ancestor. Returns its reference. */
    private static String rehash(Path lib, ObjectNode component) throws IOException {
        String digest = Sha256.of(Files.readAllBytes(jar(lib, component)));
        if (!component.get("group").asText().equals("io.mirach")
                && !component.get("hashes").findValuesAsText("content").contains(digest)) {
            ObjectNode whole = component.deepCopy();
            whole.retain("type", "group", "name", "version", "purl", "hashes");
            component
                    .putObject("pedigree")
                    .put("notes", "Files that a package has no use for are left out.")
                    .putArray("ancestors")
                    .add(whole);
        }
        component.putArray("hashes").addObject().put("alg", "SHA-256").put("content", digest);
        return component.get("bom-ref").asText();
    }
}
