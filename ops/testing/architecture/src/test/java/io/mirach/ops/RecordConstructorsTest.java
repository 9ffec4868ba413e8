package io.mirach.ops;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaConstructor;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * If a record gains a field and keeps its old constructor, code that copies the record still
 * compiles, and drops the field. {@link ArchitectureTest} applies the rule, since it has imported
 * all classes already.
 */
class RecordConstructorsTest {
    private static final Predicate<JavaClass> REQUESTS =
            resideInAnyPackage("io.mirach.admin..", "io.mirach.model..")
                    .and(nameMatching(".*(Request|VolumeSettings|QuotaChange)"));

    record Grown(long size, boolean added) {
        Grown(long size) {
            this(size, false);
        }

        Grown(int size) {
            this((long) size);
        }
    }

    static void onlyARequestHasAConstructorThatOmitsAField(JavaClasses all) {
        assertThat(omitting(all.stream().filter(REQUESTS.negate())))
                .as("pass every field, or use a named factory")
                .isEmpty();
    }

    @Test
    void aShortConstructorIsFound() {
        JavaClass grown = new ClassFileImporter().importClass(Grown.class);
        assertThat(omitting(Stream.of(grown))).hasSize(2);
    }

    private static List<String> omitting(Stream<JavaClass> types) {
        return secondary(types)
                // A constructor without parameters copies nothing, and ServiceLoader needs it.
                .filter(each -> !each.getParameters().isEmpty())
                .filter(each -> each.getParameters().size() < fieldsOf(each).length)
                .map(JavaConstructor::getFullName)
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
