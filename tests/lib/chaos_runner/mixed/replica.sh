#!/bin/sh
# The promotable OCF agent of a mixed run. A primary is a process that writes to the observer's
# file until it is demoted or killed. It holds a lock, which shows whether it is alive.
if [ "$1" = meta-data ]; then
    echo '<resource-agent name="Replica"><actions><action name="promote"/><action name="demote"/>
          <action name="notify"/></actions></resource-agent>'
    exit
fi
cd /run || exit 1

demote() {
    rm -f replica.promoted
    flock replica.lock true
}

case $1 in
start)
    : >replica.started
    crm_master -l reboot -v 10 || exit 1
    ;;
promote)
    exec 9>replica.lock
    flock -n 9 || exit 0
    : >replica.promoted
    setsid sh -c 'while [ -e replica.promoted ]; do echo; sleep 0.05; done' \
        >>/var/tmp/seen/role 2>/dev/null &
    ;;
demote) demote ;;
stop)
    demote
    rm -f replica.started
    crm_master -l reboot -D || :
    ;;
monitor)
    flock -n replica.lock true || exit 8
    [ ! -e replica.promoted ] || exit 9
    [ -e replica.started ] || exit 7
    # The score expires with the node's incarnation, which a started copy can outlive.
    crm_master -l reboot -v 10 || :
    ;;
esac
