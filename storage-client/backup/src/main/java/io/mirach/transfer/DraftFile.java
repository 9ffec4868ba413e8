package io.mirach.transfer;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.Optional;

/**
 * A file that has its name only when it is whole. Until then it is in a {@link DraftFolder} beside
 * its place, under the name that it will have: some formats write that into the file.
 */
public final class DraftFile implements ExportTarget {
    private final Path target;
    private final Optional<Replaced> replaced;
    private final DraftFolder folder;
    private final FileChannel out;
    private final Object inode;

    /** What a file that is to be replaced looked like at the start. */
    private record Replaced(Object key, long sizeBytes, FileTime changedAt) {
        static Replaced of(Path file) throws IOException {
            BasicFileAttributes now = Files.readAttributes(file, BasicFileAttributes.class);
            return new Replaced(now.fileKey(), now.size(), now.lastModifiedTime());
        }
    }

    private DraftFile(Path target, Optional<Replaced> replaced, DraftFolder folder, FileChannel out)
            throws IOException {
        this.target = target;
        this.replaced = replaced;
        this.folder = folder;
        this.out = out;
        this.inode = inode();
    }

    /**
     * Begins a file.
     *
     * @param target absolute, and no link
     * @param replace a file that is there; else it fails with CONFLICT, now or when it is finished
     */
    public static DraftFile create(Path target, boolean replace, PrintWriter err)
            throws IOException {
        Optional<Replaced> replaced = Optional.empty();
        if (Files.exists(target)) {
            if (!replace) {
                throw exists(target, "already");
            }
            checkUnused(target);
            replaced = Optional.of(Replaced.of(target));
        }
        DraftFolder folder = DraftFolder.create(target, err);
        return new DraftFile(target, replaced, folder, folder.channel());
    }

    private static MirachException exists(Path target, String since) {
        return new MirachException(ErrorCode.CONFLICT, "there is a file " + target + " " + since)
                .withRemedy("name another one, or replace it with --force");
    }

    /** Whoever has it open would go on with a file that has no name. */
    private static void checkUnused(Path target) throws IOException {
        try (FileChannel existing = FileChannel.open(target, StandardOpenOption.WRITE)) {
            if (FileLocking.of(existing, 0, Long.MAX_VALUE) == FileLocking.BY_OTHERS) {
                throw new MirachException(
                                ErrorCode.CONFLICT,
                                target + " is in use by another program, which has locked it")
                        .withRemedy("end that program, or name another file");
            }
        }
    }

    private Object inode() throws IOException {
        return Files.getAttribute(folder.file(), "unix:ino");
    }

    @Override
    public FileChannel channel() {
        return out;
    }

    @Override
    public RawExport.Sink image() {
        return new RawExport.Sink() {
            @Override
            public void skip(long bytes) throws IOException {
                out.position(out.position() + bytes);
            }

            @Override
            public void put(ByteBuffer bytes) throws IOException {
                while (bytes.hasRemaining()) {
                    out.write(bytes);
                }
            }
        };
    }

    @Override
    public boolean takes(ImageFormat format) {
        return true;
    }

    @Override
    public Path file() {
        return folder.file();
    }

    @Override
    public String finish(long sizeBytes) throws IOException {
        if (out.size() < sizeBytes) {
            // A hole at the end.
            out.write(ByteBuffer.allocate(1), sizeBytes - 1);
        }
        if (!inode().equals(inode)) {
            throw new MirachException(
                    ErrorCode.INTERNAL, "another program has replaced " + folder.file());
        }
        // Also what another program wrote to it: a full or broken disk may show only now.
        out.force(true);
        if (replaced.isPresent() && Files.exists(target)) {
            if (!Replaced.of(target).equals(replaced.get())) {
                throw new MirachException(
                                ErrorCode.CONFLICT,
                                "another program has written "
                                        + target
                                        + " since the export began; it is not replaced")
                        .withRemedy("see what it is, and export to another name");
            }
            checkUnused(target);
            FileOwnership.copy(target, folder.file());
            Files.move(folder.file(), target, StandardCopyOption.ATOMIC_MOVE);
        } else {
            giveNewName();
        }
        return nameLasts();
    }

    /** The file is safe by now; a power cut could still take its name. */
    private String nameLasts() {
        try (FileChannel parent = FileChannel.open(target.getParent(), StandardOpenOption.READ)) {
            parent.force(true);
            return "";
        } catch (IOException e) {
            return "; its folder could not be synced: " + e.getMessage();
        }
    }

    /** A move would replace what has appeared there meanwhile; a link does not. */
    private void giveNewName() throws IOException {
        try {
            Files.createLink(target, folder.file());
        } catch (FileAlreadyExistsException e) {
            throw exists(target, "by now");
        } catch (IOException | UnsupportedOperationException noLinksHere) {
            try {
                Files.createFile(target);
            } catch (FileAlreadyExistsException e) {
                throw exists(target, "by now");
            }
            Files.move(folder.file(), target, StandardCopyOption.ATOMIC_MOVE);
        }
    }

    @Override
    public String leftBehind() {
        return Files.exists(target) ? target + " is as it was" : "no file is left";
    }

    @Override
    public void close() throws IOException {
        folder.close();
    }
}
