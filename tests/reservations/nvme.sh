# shellcheck shell=dash
# Linux's NVMe target over TCP, and two hosts. Only the first namespace has reservations.
[ $$ = 1 ] || exit 2 # Only for the guest.
name=nqn.2026-01.test:disk
subsystem=/sys/kernel/config/nvmet/subsystems/$name
port=/sys/kernel/config/nvmet/ports/1
mkdir $subsystem $port
echo 1 >$subsystem/attr_allow_any_host
for n in 1 2; do
    truncate -s 8M /run/lun$n
    losetup /dev/loop$n /run/lun$n
    mkdir $subsystem/namespaces/$n
    printf /dev/loop%s $n >$subsystem/namespaces/$n/device_path
    echo $((n == 1)) >$subsystem/namespaces/$n/resv_enable
    echo 1 >$subsystem/namespaces/$n/enable
done
for setting in trtype=tcp adrfam=ipv4 traddr=127.0.0.1 trsvcid=4420; do
    echo "${setting#*=}" >"$port/addr_${setting%=*}"
done
ln -s $subsystem $port/subsystems/
for n in 0 1; do
    host=hostnqn=$name-host$n,hostid=1000000$n-0000-0000-0000-000000000000
    echo "transport=tcp,traddr=127.0.0.1,trsvcid=4420,nqn=$name,$host,reconnect_delay=1" >/dev/nvme-fabrics
    await test -e /dev/nvme${n}n1 -a -e /dev/nvme${n}n2
done
device() { echo "/dev/$(grep -lx "$2" /sys/block/nvme"$1"n*/nsid | cut -d/ -f4)"; } # HOST NAMESPACE
a=$(device 0 1) b=$(device 1 1)

expect 'unsupported.*does not support reservations' disk show "$(device 0 2)"
two_nodes "$a" "$b"

echo "== The holder reconnects"
expect ok disk take "$a" 10
echo 1 >/sys/class/nvme/nvme0/reset_controller
expect ok disk verify "$a" 10
expect yes writes "$a"
expect no writes "$b"

echo "== The target is gone"
rm $port/subsystems/$name
await grep connecting /sys/class/nvme/nvme0/state
expect unavailable disk check "$a" 10
