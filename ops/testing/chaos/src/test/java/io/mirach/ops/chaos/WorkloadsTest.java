package io.mirach.ops.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.ops.chaos.fault.Fault;
import io.mirach.ops.chaos.fault.Faults;
import io.mirach.protocol.MirachException;
import org.junit.jupiter.api.Test;

class WorkloadsTest {
    @Test
    void everyFaultSuitsSomeWorkloadAndSaysWhichItNeeds() {
        for (Fault fault : Faults.all()) {
            assertThat(Workloads.names())
                    .as(fault.name())
                    .anyMatch(workload -> Workloads.unsuited(workload, fault).isEmpty());
        }
        assertThat(Workloads.unsuited("fio-verify", fault("kill-gateway")))
                .hasValueSatisfying(why -> assertThat(why).contains("--workload bank or sqlite"));
        assertThat(Workloads.unsuited("bank", fault("take-over")))
                .hasValueSatisfying(why -> assertThat(why).contains("--workload registers"));
        assertThat(Workloads.unsuited("bank", fault("wipe"))).isEmpty();
    }

    private static Fault fault(String name) {
        return Faults.parse(name).get(0);
    }

    @Test
    void anUnknownOneIsNamed() {
        assertThatThrownBy(() -> Workloads.check("sleep"))
                .isInstanceOf(MirachException.class)
                .hasMessageContaining("sleep");
    }
}
