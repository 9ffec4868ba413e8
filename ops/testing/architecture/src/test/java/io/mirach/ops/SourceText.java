package io.mirach.ops;

import com.sun.source.tree.BinaryTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.LiteralTree;
import com.sun.source.tree.MemberSelectTree;
import com.sun.source.tree.MethodInvocationTree;
import com.sun.source.tree.Tree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreeScanner;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/**
 * A string of the sources, with its concatenated parts joined. {@code X} stands for computed parts.
 *
 * @param file its name without folder and suffix
 * @param isRemedy whether it is given to {@code withRemedy} or to a refusal of the meta group
 */
record SourceText(String file, String text, boolean isRemedy) {
    static List<SourceText> in(List<Path> files) throws IOException {
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        List<SourceText> found = new ArrayList<>();
        try (StandardJavaFileManager sources =
                compiler.getStandardFileManager(null, null, StandardCharsets.UTF_8)) {
            JavacTask task =
                    (JavacTask)
                            compiler.getTask(
                                    null,
                                    sources,
                                    null,
                                    List.of("-proc:none"),
                                    null,
                                    sources.getJavaFileObjectsFromPaths(files));
            for (CompilationUnitTree unit : task.parse()) {
                String file = unit.getSourceFile().getName().replaceAll(".*/|\\.java$", "");
                new Strings(file, found).scan(unit, false);
            }
        }
        return found;
    }

    private static final class Strings extends TreeScanner<Void, Boolean> {
        private final String file;
        private final List<SourceText> found;

        Strings(String file, List<SourceText> found) {
            this.file = file;
            this.found = found;
        }

        @Override
        public Void scan(Tree tree, Boolean isRemedy) {
            if (tree instanceof LiteralTree || (tree != null && tree.getKind() == Tree.Kind.PLUS)) {
                found.add(new SourceText(file, joined(tree, isRemedy), isRemedy));
                return null;
            }
            return super.scan(tree, isRemedy);
        }

        @Override
        public Void visitMethodInvocation(MethodInvocationTree call, Boolean isRemedy) {
            scan(call.getMethodSelect(), isRemedy);
            boolean advises =
                    call.getMethodSelect() instanceof MemberSelectTree method
                            && method.getIdentifier().toString().matches("withRemedy|refuse");
            return scan(call.getArguments(), isRemedy || advises);
        }

        private String joined(Tree tree, boolean isRemedy) {
            if (tree instanceof LiteralTree literal) {
                return String.valueOf(literal.getValue());
            }
            if (tree instanceof BinaryTree sum && sum.getKind() == Tree.Kind.PLUS) {
                return joined(sum.getLeftOperand(), isRemedy)
                        + joined(sum.getRightOperand(), isRemedy);
            }
            scan(tree, isRemedy);
            return "X";
        }
    }
}
