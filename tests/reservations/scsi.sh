# shellcheck shell=dash
# LIO and tgt, reached through open-iscsi. Nodes a and b have one path. Node m has the paths p and q,
# which multipathd joins.
[ $$ = 1 ] || exit 2 # Only for the guest.
name=iqn.2026-01.test
echo root:x:0:0::/:/bin/sh >/etc/passwd
mkdir -p /etc/target/pr /var/target/pr /etc/iscsi /etc/multipath
echo "InitiatorName=$name:none" >/etc/iscsi/initiatorname.iscsi
echo 'node.conn[0].timeo.noop_out_interval = 0' >/etc/iscsi/iscsid.conf
rm /lib/udev/rules.d/*iscsi*
/lib/systemd/systemd-udevd --daemon --resolve-names=never
iscsid
for node in a b p q; do
    iscsiadm -m iface -I $node -o new >/dev/null
    iscsiadm -m iface -I $node -o update -n iface.initiatorname -v $name:$node >/dev/null
done

start_lio() {
    local store=/sys/kernel/config/target/core/fileio_0/disk group=/sys/kernel/config/target/iscsi/$name:lio/tpgt_1
    mkdir -p $store $group/lun/lun_1 $group/np/127.0.0.1:3260
    echo fd_dev_name=/run/lio,fd_dev_size=16777216 >$store/control
    echo 1 >$store/enable
    echo 1234 >$store/wwn/vpd_unit_serial
    ln -s $store $group/lun/lun_1/disk
    for setting in authentication=0 generate_node_acls=1 cache_dynamic_acls=1 demo_mode_write_protect=0; do
        echo "${setting#*=}" >"$group/attrib/${setting%=*}"
    done
    echo 1 >$group/enable
    portal=127.0.0.1:3260
}

start_tgt() {
    portal=127.0.0.1:3261
    truncate -s 16M /run/tgt
    tgtd --iscsi portal=$portal
    await tgtadm --op new --mode target --tid 1 -T $name:tgt
    tgtadm --op new --mode logicalunit --tid 1 --lun 1 -b /run/tgt
    tgtadm --op bind --mode target --tid 1 -I ALL
}

session() { iscsiadm -m node -T "$name:$target" -p "$portal,1" -I "$@" >/dev/null; }
device() { ls "$(dirname "$(grep -lx "$1" /sys/class/iscsi_session/*/ifacename)")"/device/target*/*:1/block; }
log_in() { session "$1" --login; await device "$1"; udevadm settle; }
path_is() { dmsetup status m | grep " $(cat "/sys/block/$(device "$1")/dev") $2 "; }
down() { echo offline >"/sys/block/$(device "$1")/device/state"; await path_is "$1" F; }
up() { echo running >"/sys/block/$(device "$1")/device/state"; await path_is "$1" A; }

start_multipathd() { # SETTING [SETTING-OF-THE-MAP]
    printf '%s\n' 'defaults {' 'find_multipaths no' 'polling_interval 1' 'max_polling_interval 1' "$1" '}' \
        'blacklist {' "devnode ^(${a#/dev/}|${b#/dev/})\$" '}' 'blacklist_exceptions {' 'property .*' '}' \
        'overrides {' 'path_grouping_policy multibus' 'path_selector "round-robin 0"' 'no_path_retry queue' '}' \
        'multipaths {' 'multipath {' "wwid $(/lib/udev/scsi_id -g "$a")" 'alias m' "${2:-}" '}' '}' >/etc/multipath.conf
    multipathd -d >>/run/multipathd.log 2>&1 &
    daemon=$!
    await multipathd show map m topology
    await test -e $m
    await path_is p A
    await path_is q A
}
stop_multipathd() { kill $daemon; wait $daemon; }

single_path() {
    two_nodes "$a" "$b"
    echo "== The holder gets a new session"
    expect ok disk take "$a" 10
    session a --logout
    log_in a
    a=/dev/$(device a)
    expect conflict disk verify "$a" 10
    [ "$target" = lio ] || expect conflict disk probe "$a" # LIO refuses only writes that have data.
    expect ok disk take "$a" 10
    expect yes writes "$a"
    expect ok disk probe "$a"
    expect ok disk release "$a" 10
    echo "== The exclusive reservation of a former release"
    for heir in "$a" "$b"; do
        expect 'ok.*type=1' disk take-exclusive "$a" 11
        expect ok disk verify "$a" 11
        expect 'ok.*holder=12 type=5 keys=1' disk take "$heir" 12
        expect yes writes "$heir"
        expect ok disk release "$heir" 12
    done
    echo "== The disk does not answer"
    echo offline >"/sys/block/$(device b)/device/state"
    expect unavailable disk show "$b"
    echo running >"/sys/block/$(device b)/device/state"
}

setup_of_multipath() {
    start_multipathd ''
    expect 'unsupported.*reservation_key file' disk take $m 1
    expect 'invalid.*/dev/mapper/m' disk take "/dev/$(device p)" 1
    stop_multipathd
    expect 'unavailable.*Start multipathd' disk take $m 1
    start_multipathd 'reservation_key file' 'reservation_key 0xabc'
    expect 'unsupported.*of its own' disk take $m 1
    stop_multipathd
    start_multipathd 'reservation_key file'
}

failing_paths() {
    echo "== A path is down at the start, and returns"
    down p
    expect 'ok.*type=5' disk take $m 20
    up p
    expect ok disk verify $m 20
    down q
    expect yes writes $m
    expect ok disk verify $m 20
    echo "== A path that is down keeps an old key, and returns after a failover"
    expect 'ok.*keys=1' disk take $m 21
    up q
    down q
    expect 'ok.*keys=1' disk take $m 22
    expect ok disk take "$a" 23
    up q
    stop_multipathd
    start_multipathd 'reservation_key file'
    expect 'ok.*keys=1' disk show "$a"
    expect conflict disk write $m
    echo "== A former owner has a registration"
    expect ok disk register "$b" 19
    expect 'ok.*keys=1' disk take $m 24
    expect no writes "$b"
    expect ok disk register "$b" 19
    expect yes writes "$b"
    expect ok disk check $m 24
    expect no writes "$b"
    echo "== A path gets a new session"
    session q --logout
    log_in q
    await path_is q A
    expect ok disk verify $m 24
    expect yes writes $m
    echo "== Old sessions of both paths have left keys, as after a reboot"
    for node in p q; do
        session $node --logout
        log_in $node
        await path_is $node A
    done
    expect 'ok.*keys=1' disk take $m 26
    expect yes writes "/dev/$(device p)"
    expect yes writes "/dev/$(device q)"
    echo "== All paths are down"
    down p
    down q
    expect 'unavailable.*no working path' disk check $m 26
    up p
    up q
    expect ok disk verify $m 26
    expect ok disk release $m 26
}

partitions() {
    echo "== Partitions and volumes"
    printf 'n\np\n1\n2048\n8191\nw\n' | fdisk -u "$a" >/dev/null 2>&1
    kpartx -as -p -part $m
    udevadm settle
    expect "ok.*: $a " disk show "${a}1"
    expect "ok.*: $m " disk show $m-part1
    printf 'n\np\n2\n8192\n16383\nw\n' | fdisk -u "$a" >/dev/null 2>&1
    dmsetup create volume --table "0 2048 linear $b 0"
    udevadm settle
    expect 'unsupported.*only partition' disk show "${a}1"
    expect 'unsupported.*only partition' disk show /dev/mapper/volume
    dmsetup remove volume m-part1
}

m=/dev/mapper/m
for target in lio tgt; do
    echo "==== $target"
    start_$target
    for node in a b p q; do
        session $node -o new
        log_in $node
    done
    a=/dev/$(device a) b=/dev/$(device b)
    single_path
    setup_of_multipath
    two_nodes "$a" $m
    failing_paths
    partitions
    if [ $target = lio ]; then
        rm -r /etc/target/pr /var/target/pr
        expect 'unavailable.*/etc/target/pr' disk take "$a" 30
    fi
    stop_multipathd
    dmsetup remove --retry m
    iscsiadm -m session --logout >/dev/null
done
losetup /dev/loop0 /run/tgt
expect 'unsupported.*does not support reservations' disk show /dev/loop0
