# The guest vm1. It runs the commands that it reads from its second serial port, as ops/testing/guest/init does with "obey".
# shellcheck shell=bash disable=SC2016,SC2154 # inner shells expand the quotes; check sets the folders

# domain NAME MIB OS DEVICES
domain() {
    cat <<END
<domain type='qemu'>
  <name>$1</name>
  <memory unit='MiB'>$2</memory>
  <os><type arch='x86_64' machine='pc'>hvm</type>$3</os>
  <features><acpi/></features>
  <devices>
    $4
    <controller type='usb' model='none'/>
    <memballoon model='none'/>
  </devices>
</domain>
END
}

# start_guest MIB OS DEVICES: on host7.
start_guest() {
    domain vm1 "$1" "$2" "$3
        <serial type='null'><log file='/var/log/libvirt/qemu/console.log' append='on'/></serial>
        <serial type='pipe'><source path='/shared/guest'/></serial>" >shared/vm1.xml
    on host7 virsh version
    on host7 virsh define /shared/vm1.xml
    on host7 virsh start vm1
    answer
}

# start_small_guest DEVICES: it has no system disk, and the program /writer.
start_small_guest() {
    local kernel options='console=ttyS0 quiet panic=0 mirach.step=obey'
    # As Guest.QUICK_BOOT of the chaos tests: without hardening and self-tests, a boot takes half as long.
    options+=' mitigations=off cryptomgr.notests init_on_alloc=0 nokaslr rodata=off'
    options+=' initcall_blacklist=load_system_certificate_list,ftrace_check_for_weak_functions'
    kernel=$(find /boot -name 'vmlinuz-*-cloud-amd64' | sort -V | sed -n 1p)
    cp "$kernel" shared/kernel
    [ -e shared/initrd ] || "$ops/testing/guest/make-initramfs.sh" "${kernel#*vmlinuz-}" shared/initrd
    start_guest 192 "<kernel>/shared/kernel</kernel><initrd>/shared/initrd</initrd>
        <cmdline>$options</cmdline>" "$1"
    put /writer <"$here/writer"
}

# Prints the output of the guest's command, and returns its exit code.
answer() {
    local line
    while read -r -t 600 line <&4; do
        [[ $line != 'MIRACH-GUEST exit '* ]] || return "${line##* }"
        [ -z "$line" ] || echo "$line"
    done
    fail "the guest does not answer"
}

# guest SCRIPT: the first command that fails ends it.
guest() {
    echo "eval \"\$(echo $(base64 -w 0 <<<"$1") | base64 -d)\"" >&3
    answer
}

# put PATH: writes standard input to a file of the guest.
put() { guest "mkdir -p $(dirname "$1"); echo $(base64 -w 0) | base64 -d >$1"; }

# start_writing COMMAND: it adds a line to /rounds for each round, and ends with "verified" once /stop exists.
start_writing() {
    guest ": >/rounds; (set +e; $1 >/result 2>&1; : >/ended) &"
    await_writes
}

# Returns when the guest has done a whole round since the call.
await_writes() {
    guest 'goal=$(($(wc -l </rounds) + 2))
        until [ "$(wc -l </rounds)" -ge $goal ]; do [ ! -e /ended ] || { cat /result; false; }; sleep 0.5; done'
}

stop_writing() { guest ': >/stop; until [ -e /ended ]; do sleep 0.2; done; cat /result; grep -q ^verified /result'; }

# allocated HOST URI [OPTION...]: prints how many bytes of the volume hold data.
allocated() { on "$1" qemu-img map --output json -f raw "${@:2}" | jq '[.[] | select(.data).length] | add // 0'; }

# disk PAGE TEXT VOLUME DEVICE: the manual's XML, for another volume and device.
disk() { example "$1" "$2" | sed "s/vm1/$3/; s/vda/$4/"; }
plain_disk() { disk hypervisors "transport='unix'" "$@"; }
tls_disk() { disk hypervisors "tls='yes'" "$@"; }
