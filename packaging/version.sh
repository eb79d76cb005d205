# shellcheck shell=bash
# Sets the version and the time of the packages. The scripts that pack source this file in the top
# directory, with `version` set to the caller's choice or empty.

# A source archive has the time of its commit on every file. It may lie within another checkout,
# whose history says nothing about it.
if [ -e .git ]; then seconds=$(git log -1 --format=%ct 2>/dev/null) || seconds=; else seconds=; fi
export SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-${seconds:-$(stat -c %Y Makefile)}}

# For dpkg and rpm, 0.4.0~20270103.0600 comes before 0.4.0. So a release is an upgrade for all the
# packages that were built from git on the way to it.
if [ -z "$version" ]; then
    version=$(build/release/holdfastd --version | cut -d' ' -f2)
    [ -z "$seconds" ] || version+=\~$(date -u -d "@$seconds" +%Y%m%d.%H%M)
fi
