package io.mirach.ops.chaos.cluster;

import java.nio.file.Path;

/** Compiles what is preloaded into nodes. */
final class PreloadLibrary {
    private PreloadLibrary() {}

    /**
     * Fails with {@link ShellException} if it cannot be compiled.
     *
     * @param sources the folder of the C files
     * @param folder for the library
     * @param name of the source, without its {@code .c}
     */
    static Path compile(Path sources, Path folder, String name) {
        Path source = sources.resolve(name + ".c");
        Path library = folder.resolve(name + ".so");
        Shell.run(
                "cc",
                "-shared",
                "-fPIC",
                "-O1",
                "-o",
                library.toString(),
                source.toString(),
                "-ldl");
        return library;
    }
}
