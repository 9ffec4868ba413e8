package io.mirach.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import java.util.List;
import java.util.Objects;

/**
 * A process that offers volumes over NBD and NVMe/TCP, registered under its name.
 *
 * @param nbdUris where it listens, without an export name, e.g. {@code nbd://127.0.0.1:10809}
 * @param nvmeUris see {@link NvmeAddress}; from level 4 on
 */
public record Gateway(
        String name,
        String host,
        List<String> nbdUris,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) @JsonSetter(nulls = Nulls.AS_EMPTY)
                List<String> nvmeUris) {
    public Gateway {
        Objects.requireNonNull(name, "name");
        Objects.requireNonNull(host, "host");
        nbdUris = List.copyOf(nbdUris);
        nvmeUris = List.copyOf(nvmeUris);
        nvmeUris.forEach(NvmeAddress::parse);
    }

    /** Those that a host may use whose order names these addresses. */
    public List<String> nvmeUrisFor(List<String> addresses) {
        return nvmeUris.stream()
                .filter(uri -> !addresses.isEmpty() || !NvmeAddress.parse(uri).plain())
                .toList();
    }
}
