package io.mirach.ops;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaConstructor;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * If a record gains a field and keeps its old constructor, code that copies the record still
 * compiles, and drops the field. {@link ArchitectureTest} applies both rules, since it has imported
 * all classes already.
 */
class RecordConstructorsTest {
    private static final Predicate<JavaClass> RELEASED =
            resideInAnyPackage("io.mirach.admin..", "io.mirach.client..", "io.mirach.model..");

    record Grown(long size, boolean added) {
        static final LongFunction<Grown> BY_SIZE = Grown::new;

        Grown(long size) {
            this(size, false);
        }

        Grown(int size) {
            this((long) size);
        }

        Grown doubled() {
            return new Grown(2 * size);
        }
    }

    static void noConstructorOfAnInternalRecordOmitsAField(JavaClasses all) {
        assertThat(omitting(all.stream().filter(RELEASED.negate())))
                .as("pass every field, or use a named factory")
                .isEmpty();
    }

    static void releasedRecordsAreBuiltByTheirCanonicalConstructors(JavaClasses all) {
        assertThat(usesOfSecondary(all.stream().filter(RELEASED)))
                .as("these constructors are only for programs built against earlier releases")
                .isEmpty();
    }

    @Test
    void aShortConstructorItsCallAndItsReferenceAreFound() {
        JavaClass grown = new ClassFileImporter().importClass(Grown.class);
        assertThat(omitting(Stream.of(grown))).hasSize(2);
        assertThat(usesOfSecondary(Stream.of(grown))).hasSize(2);
    }

    private static List<String> omitting(Stream<JavaClass> types) {
        return secondary(types)
                // A constructor without parameters copies nothing, and ServiceLoader needs it.
                .filter(each -> !each.getParameters().isEmpty())
                .filter(each -> each.getParameters().size() < fieldsOf(each).length)
                .map(JavaConstructor::getFullName)
                .toList();
    }

    private static List<String> usesOfSecondary(Stream<JavaClass> types) {
        List<JavaConstructor> secondary = secondary(types).toList();
        return secondary.stream()
                .<JavaAccess<?>>flatMap(each -> each.getAccessesToSelf().stream())
                .filter(use -> !secondary.contains(use.getOrigin()))
                .map(JavaAccess::getDescription)
                .toList();
    }

    private static Stream<JavaConstructor> secondary(Stream<JavaClass> types) {
        return types.filter(type -> type.isRecord() && type.getConstructors().size() > 1)
                .flatMap(type -> type.getConstructors().stream())
                .filter(each -> !Arrays.equals(each.reflect().getParameterTypes(), fieldsOf(each)));
    }

    private static Object[] fieldsOf(JavaConstructor constructor) {
        return Stream.of(constructor.getOwner().reflect().getRecordComponents())
                .map(RecordComponent::getType)
                .toArray();
    }
}
