package io.mirach.cli.key;

import io.mirach.backup.BackupSettings;
import io.mirach.cli.MirachCommand;
import io.mirach.key.KeyFiles;
import io.mirach.key.KeyHolder;
import io.mirach.model.VolumeName;
import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.nio.file.Path;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/** Where the key officer finds wrapping keys. */
final class KeyOptions {
    @Option(
            names = "--keys",
            paramLabel = "DIR",
            description =
                    "The directory of key files. For keys in Vault or OpenBao, set"
                            + " VAULT_ADDR and VAULT_TOKEN instead.")
    Optional<Path> folder = Optional.empty();

    KeyHolder holder(CommandSpec spec, String keyOrKind) {
        if (keyOrKind.startsWith(KeyFiles.KIND) && folder.isEmpty()) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, "key " + keyOrKind + " is a file")
                    .withRemedy("name its folder with --keys FOLDER");
        }
        return BackupSettings.ofEnvironment(folder, MirachCommand.contextOf(spec).environment())
                .holder(keyOrKind);
    }

    static String keyName(String text) {
        try {
            return WrappedKey.checkName(text);
        } catch (IllegalArgumentException wrong) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "'" + text + "' is not the name of a key",
                            wrong)
                    .withRemedy("mirach key ls");
        }
    }

    /** Of a volume or a project. */
    static String name(String text) {
        try {
            return VolumeName.check(text);
        } catch (IllegalArgumentException wrong) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, wrong.getMessage(), wrong);
        }
    }
}
