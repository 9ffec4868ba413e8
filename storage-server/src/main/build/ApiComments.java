import com.sun.source.doctree.DocCommentTree;
import com.sun.source.doctree.DocTree;
import com.sun.source.doctree.LinkTree;
import com.sun.source.doctree.LiteralTree;
import com.sun.source.doctree.ParamTree;
import com.sun.source.doctree.TextTree;
import com.sun.source.tree.ClassTree;
import com.sun.source.tree.Tree;
import com.sun.source.tree.VariableTree;
import com.sun.source.util.DocTrees;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreePath;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import javax.tools.ToolProvider;

/**
 * Collects the Javadoc of records and enums, which class files lack, for the API's description.
 * Writes sorted lines of "CLASS=text" and "CLASS#member=text". Arguments: FILE SOURCE_FOLDER...
 */
public final class ApiComments {
    private final Set<String> lines = new TreeSet<>();
    private final DocTrees trees;

    private ApiComments(DocTrees trees) {
        this.trees = trees;
    }

    public static void main(String[] args) throws IOException {
        List<Path> sources = new ArrayList<>();
        for (String folder : List.of(args).subList(1, args.length)) {
            try (var all = Files.walk(Path.of(folder))) {
                all.filter(file -> file.toString().endsWith(".java")).forEach(sources::add);
            }
        }
        var compiler = ToolProvider.getSystemJavaCompiler();
        var files =
                compiler.getStandardFileManager(null, null, StandardCharsets.UTF_8)
                        .getJavaFileObjectsFromPaths(sources);
        var task = (JavacTask) compiler.getTask(null, null, null, null, null, files);
        var comments = new ApiComments(DocTrees.instance(task));
        for (var unit : task.parse()) {
            comments.collect(
                    unit.getPackageName().toString(), new TreePath(unit), unit.getTypeDecls());
        }
        Files.write(Path.of(args[0]), comments.lines);
    }

    private void collect(String owner, TreePath parent, List<? extends Tree> members) {
        for (Tree member : members) {
            TreePath path = new TreePath(parent, member);
            if (member instanceof ClassTree type) {
                String name = owner + "." + type.getSimpleName();
                if (type.getKind() == Tree.Kind.RECORD || type.getKind() == Tree.Kind.ENUM) {
                    add(name, path);
                }
                collect(name, path, type.getMembers());
            } else if (member instanceof VariableTree constant
                    && parent.getLeaf().getKind() == Tree.Kind.ENUM) {
                add(owner + "#" + constant.getName(), path);
            }
        }
    }

    private void add(String name, TreePath path) {
        DocCommentTree comment = trees.getDocCommentTree(path);
        if (comment == null) {
            return;
        }
        lines.add(name + "=" + markdown(comment.getFullBody()));
        for (DocTree tag : comment.getBlockTags()) {
            if (tag instanceof ParamTree field) {
                lines.add(name + "#" + field.getName() + "=" + markdown(field.getDescription()));
            }
        }
    }

    private static String markdown(List<? extends DocTree> parts) {
        StringBuilder text = new StringBuilder();
        for (DocTree part : parts) {
            if (part instanceof TextTree plain) {
                text.append(plain.getBody());
            } else if (part instanceof LiteralTree code) {
                text.append('`').append(code.getBody().getBody()).append('`');
            } else if (part instanceof LinkTree link) {
                String target = link.getReference().getSignature();
                text.append('`').append(target.replaceAll("^#", "").replace('#', '.')).append('`');
            }
        }
        return text.toString().replaceAll("\\s+", " ").strip();
    }
}
