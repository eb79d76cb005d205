#!/bin/sh
# A client outside the cluster's network: has the command tell of group `web` over and over, until
# SIGTERM. Prints how often, and how long at most it took until the next answer.
#
# outside.sh HOST:PORT,PORT...
now_ms() { date +%s%3N; }
ended=
trap 'ended=yes' TERM
calls=0 longest=0 last=$(now_ms)
while [ -z "$ended" ]; do
    holdfast --connect "$1" --timeout 20 group show web >/dev/null || exit 1
    now=$(now_ms)
    [ $((now - last)) -le $longest ] || longest=$((now - last))
    last=$now calls=$((calls + 1))
done
echo "$calls calls $longest ms"
