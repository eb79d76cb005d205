#!/bin/sh
# Asks the package manager about units. Each argument is UNIT_FILE:MAIN_PID. Prints these lines:
#
#   UNIT_FILE=PACKAGES  the package that has installed the file, and that of the program
#   UNIT_FILE:PATH      a path in /etc, /var or /srv that belongs to that package alone, or a
#                       configuration file of no package whose name is built into the program
#
# Packages that are built from one source count as one, since a program's configuration is often
# in a package of its own. Of paths that contain each other, only the upper one is printed.
export LC_ALL=C
wanted='/(etc|var|srv)/|.*\.service$'
units=
for unit; do
    program=$(readlink "/proc/${unit##*:}/exe")
    units="$units ${unit%:*}:${program#/usr}"
    case $program in *[!/[:alnum:]_.-]*) continue ;; esac
    wanted="$wanted|(/usr)?${program#/usr}\$"
done

# Prints "source PACKAGE SOURCE" and "file PACKAGE PATH", or "failed".
list_packages() {
    if [ -s /var/lib/dpkg/status ] && cd /var/lib/dpkg/info; then
        dpkg-query --show --showformat 'source ${Package} ${source:Package}\n' || echo failed
        # A package does not list a directory that its scripts create, but its purge removes that.
        {
            grep -HE "^($wanted)" -- *.list
            grep -HoE '/(etc|var/lib|var/spool|srv)/[[:alnum:]_.-]+' -- *.postrm
        } | sed -E 's/^([^:]*)(:[^:/]*)?\.(list|postrm):/file \1 /'
    elif command -v rpm >/dev/null; then
        { rpm --query --all --queryformat \
            'source %{NAME} %{SOURCERPM}\n[file %{=NAME} %{FILENAMES}\n]' || echo failed; } |
            grep -E "^failed|^source |^file [^ ]* ($wanted)"
    fi
}

# Prints "default UNIT_FILE PATH".
list_defaults() {
    for unit; do
        grep -aoE '/etc/[[:alnum:]_/-]+\.(cfg|conf|ini|toml|yaml|yml)' "/proc/${unit##*:}/exe" |
            sed "s|^|default ${unit%:*} |"
    done
}

found=$({ list_packages; list_defaults "$@"; } | awk -v units="$units" '
function without_usr(path) { sub(/^\/usr/, "", path); return path }
function parent(path) { sub(/\/[^\/]*$/, "", path); return path }

# Plugins add files to the directory that bears the name of a package. /var/lib bears none.
function belongs_to(path, package,    names, count, i, own) {
    count = (path in owners) ? split(owners[path], names, " ") : 0
    for (i = 1; i <= count; i++)
        own += source[names[i]] == source[package]
    return own > 0 && (own == count ||
        (parent(path) != "/var" && index(package, substr(path, length(parent(path)) + 2)) == 1))
}

# A file in a directory such as /etc/logrotate.d is read by another program.
function is_listed(path, package) {
    return path !~ /^\/etc\/(apparmor|logcheck)/ && belongs_to(path, package) &&
        !belongs_to(parent(path), package) &&
        (path in has_entries || path !~ /^\/etc\/.*\// || parent(path) == "/etc/default")
}

$1 == "failed" { has_failed = 1 }
$1 == "source" { source[$2] = $3 }
$1 == "default" && !($3 in owners) { print $2 ":" $3 }
$1 == "file" && NF == 3 {
    owners[without_usr($3)] = owners[without_usr($3)] " " $2
    has_entries[parent($3)] = 1
}

# An interpreter comes with the package that needs it, and is not worth naming.
function list_software(package, program,    names, words) {
    if (!(program in owners))
        return package
    split(owners[program], names, " ")
    split(package, words, "-")
    return names[1] != package && index(names[1], words[1]) == 1 ? names[1] " " package : package
}

END {
    for (count = split(units, arguments, " "); count > 0; count--) {
        split(arguments[count], files, ":")
        unit = files[1]
        if (!(without_usr(unit) in owners))
            continue
        split(owners[without_usr(unit)], packages, " ")
        package = packages[1]
        print unit "=" list_software(package, files[2])
        for (path in owners)
            if (path ~ /^\/(etc|var|srv)\// && is_listed(path, package))
                print unit ":" path
        # The program or the scripts of the package may have created these.
        for (i = split("/etc/ /etc/default/ /var/lib/", parents, " "); i > 0; i--)
            if (!((parents[i] package) in owners))
                print unit ":" parents[i] package
    }
    exit has_failed
}')
status=$?
printf '%s\n' "$found" | sort -u
exit $status
