# Packs the files that scripts/portable has prepared in the directory `stage`. Compiles nothing.
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none
%global _binary_filedigest_algorithm 8
%global _binary_payload w6.gzdio
# A node needs neither pkg-config nor Python.
%global __requires_exclude_from ^/usr/(lib64/pkgconfig|share)/
%global __provides_exclude_from ^/usr/(lib/holdfast|share)/

Name: holdfast
Version: %{holdfast_version}
Release: 1
Summary: High-availability cluster manager
License: LGPL-3.0-or-later AND LGPL-3.0-only WITH LGPL-3.0-linking-exception AND LGPL-2.1-or-later AND MIT AND ISC AND BSD-1-Clause AND BSD-2-Clause AND BSD-3-Clause AND BSL-1.0
Requires: systemd, util-linux
Requires(post): systemd, coreutils
Requires(preun): systemd
Recommends: e2fsprogs, iputils, kmod, logrotate, nftables
Suggests: bind-utils, holdfast-libvirt, podman, postgresql-server, resource-agents, wireguard-tools

%description
Holdfast keeps services running on a few machines: it starts them on one,
monitors them, restarts them, and fails them over when a machine dies. Leases
keep a service from running twice; a frozen machine needs fencing, too. Its
semantics are those of Windows Server Failover Clustering.

This package has what each node runs, its web console, the command to control
the cluster, and the client libraries for C and Python.

%package libvirt
Summary: High-availability cluster manager, virtual machines
Requires: holdfast = %{version}-%{release}
Recommends: libvirt-daemon-kvm

%description libvirt
With this package a Holdfast node has the resource type "Virtual Machine":
guests of libvirt that are saved, migrated, and started elsewhere when their
machine dies.

%install
cp -a "%{stage}/." "%{buildroot}"

%post
/sbin/ldconfig
# The packaged PAM file is for RHEL and Fedora. SUSE has other names for its common files.
if [ "$1" -eq 1 ] && [ ! -e /etc/pam.d/password-auth ] && [ -e /etc/pam.d/common-auth ] &&
    [ "$(cat /etc/pam.d/holdfast)" = "$(cat /usr/share/holdfast/pam/rhel)" ]; then
    cat /usr/share/holdfast/pam/suse >/etc/pam.d/holdfast
fi
if [ "$1" -eq 1 ]; then
    /usr/lib/holdfast/activate --enable
else
    /usr/lib/holdfast/activate
fi

%preun
# A graceful stop moves the services to other nodes. An upgrade has replaced the daemon already.
if [ "$1" -eq 0 ]; then
    if [ -d /run/systemd/system ]; then
        systemctl stop holdfastd.service holdfast-web.service || exit
    fi
    systemctl --quiet disable holdfastd.service holdfast-web.service || true
    rm -rf /usr/share/holdfast/python/holdfast/__pycache__ /usr/share/holdfast/python/holdfast/*/__pycache__
fi

%postun
/sbin/ldconfig
if [ -d /run/systemd/system ]; then
    systemctl daemon-reload || true
fi

%files
%dir /etc/holdfast
%config(noreplace) /etc/logrotate.d/holdfast
%config(noreplace) /etc/pam.d/holdfast
/usr/bin/*
/usr/sbin/*
/usr/include/clusapi
/usr/lib/holdfast
%exclude /usr/lib/holdfast/drivers/vm
/usr/lib/systemd/system/*
/usr/lib/sysusers.d/*
/usr/lib64/libclusapi.*
/usr/lib64/pkgconfig/*
/usr/libexec/holdfast
/usr/share/ansible/roles/holdfast
/usr/share/bash-completion/completions/*
/usr/share/fish/vendor_completions.d/*
/usr/share/zsh/site-functions/*
/usr/share/holdfast
%doc /usr/share/doc/holdfast
%doc /usr/share/man/*/*
%license /usr/share/licenses/holdfast

%files libvirt
# Whichever package is removed last takes the directories along.
%dir /usr/lib/holdfast
%dir /usr/lib/holdfast/drivers
/usr/lib/holdfast/drivers/vm
