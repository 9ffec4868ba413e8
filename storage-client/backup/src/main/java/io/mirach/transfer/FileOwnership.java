package io.mirach.transfer;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.util.EnumSet;
import java.util.Set;

/** Who owns a file and who may use it. */
final class FileOwnership {
    private static final Set<PosixFilePermission> OF_GROUP =
            EnumSet.of(
                    PosixFilePermission.GROUP_READ,
                    PosixFilePermission.GROUP_WRITE,
                    PosixFilePermission.GROUP_EXECUTE);

    private FileOwnership() {}

    /**
     * Gives a file the owner, the group and the permissions of another one. Only root can give
     * files away: for others the file stays theirs, and a group that they are not in gets no
     * permission by way of another one.
     */
    static void copy(Path from, Path to) throws IOException {
        PosixFileAttributes old = Files.readAttributes(from, PosixFileAttributes.class);
        PosixFileAttributeView view = Files.getFileAttributeView(to, PosixFileAttributeView.class);
        PosixFileAttributes now = view.readAttributes();
        Set<PosixFilePermission> permissions = EnumSet.noneOf(PosixFilePermission.class);
        permissions.addAll(old.permissions());
        if (!old.group().equals(now.group())) {
            try {
                view.setGroup(old.group());
            } catch (IOException notAMember) {
                permissions.removeAll(OF_GROUP);
            }
        }
        if (!old.owner().equals(now.owner())) {
            try {
                view.setOwner(old.owner());
            } catch (IOException notRoot) {
                permissions.add(PosixFilePermission.OWNER_READ);
            }
        }
        view.setPermissions(permissions);
    }
}
