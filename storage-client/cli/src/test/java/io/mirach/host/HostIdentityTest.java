package io.mirach.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HostIdentityTest {
    private static final UUID ID = new UUID(1, 2);
    private static final String NQN = "nqn.2014-08.org.nvmexpress:uuid:" + ID;

    private FakeMachine machine;

    @BeforeEach
    void makeMachine(@TempDir Path root) {
        machine = new FakeMachine(root, UUID.randomUUID());
    }

    @Test
    void itIsMadeOnce() {
        HostIdentity made = HostIdentity.of(machine);
        assertThat(made.nqn()).endsWith(":uuid:" + made.id());
        assertThat(HostIdentity.of(machine)).isEqualTo(made);
        assertThat(machine.file("/etc/nvme").toFile().list())
                .containsExactlyInAnyOrder("hostnqn", "hostid");
    }

    @Test
    void aMissingIdIsThatOfTheNqn() {
        machine.put("/etc/nvme/hostnqn", NQN);
        assertThat(HostIdentity.of(machine)).isEqualTo(new HostIdentity(NQN, ID));
    }

    @Test
    void aMissingHalfIsTheOneThatTheKernelUses() throws Exception {
        HostIdentity used = new HostIdentity(NQN, new UUID(3, 4));
        machine.put("/sys/class/nvme/nvme0/hostnqn", used.nqn());
        machine.put("/sys/class/nvme/nvme0/hostid", used.id().toString());
        machine.put("/etc/nvme/hostnqn", NQN);
        assertThat(HostIdentity.of(machine)).isEqualTo(used);
        machine.remove("/etc/nvme/hostnqn");
        assertThat(HostIdentity.of(machine)).isEqualTo(used);
    }

    @Test
    void aFileCannotAddOptionsForTheKernel() {
        machine.put("/etc/nvme/hostid", ID + ",tls");
        assertThatThrownBy(() -> HostIdentity.of(machine)).hasMessageContaining("holds no UUID");
        machine.put("/etc/nvme/hostnqn", NQN + ",tls");
        assertThatThrownBy(() -> HostIdentity.of(machine)).hasMessageContaining("holds no NQN");
    }
}
