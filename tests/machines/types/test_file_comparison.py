"""`describe-files` and `compare-files`, on two trees that stand for an owner and a standby."""
import os
import pathlib
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import time

import hanging_mount
import msgpack
import pytest
from hosts import BUILD

READ, RUN, LIST, WRITE, DEFINES, WORKS_IN = (1 << bit for bit in range(6))
PLACES = ["opt", "srv", "etc/opt", "var/lib", "var/log", "var/cache", "run"]
ROOT = {"user": "root", "groups": ["root"], "overrides_permissions": True}
NOBODY = {"user": "nobody", "groups": ["nogroup"], "overrides_permissions": False}


class Node:
    """Its commands see its own directories in PLACES. `mounts` runs before each of them."""

    def __init__(self, top):
        self.top, self.mounts = top, ":"
        self.binds = "".join(f"mount -n --bind {top}/{place} /{place}\n" for place in PLACES)
        for place in *PLACES, "data/observed":
            (top / place).mkdir(parents=True)

    def sh(self, script, stdin=b""):
        return subprocess.run(
            ["unshare", "--mount", "--uts", "sh", "-ec", f"{self.binds}{self.mounts}\n{script}"],
            input=stdin, stdout=subprocess.PIPE, check=True, timeout=120).stdout

    def survey(self, verb, **resource):
        request = {"dir": f"{self.top}/data/observed", "key": 7,
                   "resources": [{"id": 1, "owner": "n1", **resource}]}
        return msgpack.unpackb(self.sh(f"exec {BUILD}/holdfast-monitor {verb}",
                                       msgpack.packb(request)))


class Pair:
    def __init__(self, top):
        self.owner, self.standby = Node(top / "n1"), Node(top / "n2")

    def both(self, script):
        self.owner.sh(script)
        self.standby.sh(script)

    def record(self, paths, account=NOBODY, ports=(), started_ms=None, run=1):
        """The start is later than all that the test has done, unless `started_ms` is given."""
        record = {"run": run, "gap": "", "accounts": [account],
                  "started_ms": started_ms or int(time.time() + 3600) * 1000,
                  "paths": [{"path": p, "use": use, "account": 0} for p, use in paths.items()],
                  "ports": [{"protocol": "tcp", "address": a, "port": p} for a, p in ports]}
        (self.owner.top / "data/observed/1.record").write_bytes(msgpack.packb(record))

    def compare(self, **terms):
        described = self.owner.survey("describe-files", **terms)
        compared = self.standby.survey("compare-files", specification=described["specification"],
                                       **terms)
        assert compared["digest"] == described["digest"] != 0
        return compared["findings"] + described["findings"]

    def findings(self, **terms):
        return [f"{f['kind']}: {f['text']}" for f in self.compare(**terms)]

    def follow_remedies(self, **terms):
        """Runs the commands of the remedies on the standby, where `ssh n1` leads to the owner."""
        ssh = f'ssh() {{ shift; unshare --mount sh -ec "{self.owner.binds}$*"; }}\n'
        for finding in self.compare(**terms):
            self.standby.sh(ssh + re.search("run `(.*)`", finding["remedy"])[1])


@pytest.fixture
def pair():
    with tempfile.TemporaryDirectory(dir="/var/tmp") as name:
        yield Pair(pathlib.Path(name))


SHOP = """mkdir -p /opt/shop/lib /etc/opt/shop/conf.d /etc/opt/shop/available /var/log/shop /srv/www
    cd /opt/shop; echo run >main.py; echo a >lib/a.py; echo b >lib/b.py; echo c >lib/unused.py
    cd /etc/opt/shop; echo 'root /srv/www; # /srv/old' >shop.conf; echo x >available/site
    ln -s ../available/site conf.d/site; echo hello >/srv/www/index.html
    chown nobody /var/log/shop"""
SHOP_RECORD = {"/opt/shop/main.py": READ, "/opt/shop/lib": LIST, "/opt/shop/lib/a.py": READ,
               "/opt/shop/lib/__pycache__/b.cpython-311.pyc": READ, "/etc/opt/shop/conf.d": LIST,
               "/etc/opt/shop/shop.conf": READ, "/etc/opt/shop/available/site": READ,
               "/var/log/shop/shop.log": WRITE}


@pytest.mark.parametrize("damage, finding", [
    ("rm /opt/shop/lib/unused.py; echo >/opt/shop/lib/more.py; mkdir /srv/old", None),
    ("rm /opt/shop/lib/b.py", "unfit: the file /opt/shop/lib/b.py is missing"),
    ("rm -r /opt/shop",
     "unfit: the directory /opt/shop is missing, with /opt/shop/lib/a.py and 2 other files"),
    ("rm /opt/shop/main.py; mkfifo /opt/shop/main.py",
     "unfit: /opt/shop/main.py is not a file, unlike on n1"),
    ("chmod 700 /opt/shop",
     "unfit: unlike on n1, the user nobody may not enter the directory /opt/shop"),
    ("chmod 600 /opt/shop/main.py",
     "unfit: unlike on n1, the user nobody may not read the file /opt/shop/main.py"),
    ("echo new >/opt/shop/main.py",
     "differs: the file /opt/shop/main.py has other contents than on n1"),
    ("rm /etc/opt/shop/conf.d/site",
     "unfit: the symbolic link /etc/opt/shop/conf.d/site is missing"),
    ("cd /etc/opt/shop/conf.d; touch default site.dpkg-old",
     "differs: the file /etc/opt/shop/conf.d/default exists, unlike on n1"),
    ("rm -r /srv/www", "unfit: the directory /srv/www is missing"),
    ("rm /srv/www/*", "differs: the directory /srv/www is empty, unlike on n1"),
    ("rmdir /var/log/shop", "unfit: the directory /var/log/shop is missing"),
    ("touch /var/log/shop/shop.log",
     "unfit: unlike on n1, the user nobody may not write to the file /var/log/shop/shop.log"),
])
def test_one_defect_is_one_finding_whose_remedy_cures_it(pair, damage, finding):
    pair.both(SHOP)
    pair.owner.sh("install -o nobody -m 644 /dev/null /var/log/shop/shop.log")
    pair.record(SHOP_RECORD)
    pair.standby.sh(damage)
    assert pair.findings() == ([finding] if finding else [])
    pair.follow_remedies()
    assert not pair.findings()


@pytest.mark.parametrize("options, fill, finding", [
    ("size=1m", ":", None),
    ("size=1m", "head -c 1m /dev/zero >/var/log/shop/old", "has no space left"),
    ("nr_inodes=3", "touch /var/log/shop/a /var/log/shop/b", "has no inodes left"),
    ("ro", ":", "is on a read-only file system")])
def test_the_directory_of_a_log_must_take_it(pair, options, fill, finding):
    pair.both(SHOP)
    pair.record(SHOP_RECORD)
    pair.standby.mounts = f"mount -nt tmpfs -o {options},uid=65534,mode=755 x /var/log/shop; {fill}"
    assert [finding in text for text in pair.findings()] == ([True] if finding else [])


def test_a_missing_mount_counts_only_if_files_are_missing_with_it(pair):
    pair.both("mkdir /srv/media")
    pair.owner.mounts = "mount -nt tmpfs -o mode=755 x /srv/media; echo x >/srv/media/photo"
    pair.record({})
    command = ["serve --directory /srv/media"]
    assert pair.findings(command=command) == [
        "unfit: no file system is mounted at /srv/media, unlike on n1"]
    assert not pair.findings(command=command, mounts=["/srv/media"])
    pair.standby.sh("echo x >/srv/media/photo")
    assert not pair.findings(command=command)


def test_a_link_to_another_release_or_library_differs_but_nothing_is_missing(pair):
    for node, version in (pair.owner, 1), (pair.standby, 2):
        node.sh(f"""mkdir -p /opt/shop/r{version} /opt/lib; cd /opt/shop; ln -s r{version} current
            echo {version} >current/main.py; cd /opt/lib; ln -s libs.so.1.{version} libs.so.1""")
        # The compiler may be in /opt, which the node does not see.
        subprocess.run(["cc", "-xc", "-shared", "-Wl,-soname,libs.so.1", "-o",
                        node.top / f"opt/lib/libs.so.1.{version}", "-"],
                       input=f"int v = {version};", text=True, check=True)
    pair.record({"/opt/shop/r1/main.py": READ, "/opt/lib/libs.so.1.1": READ})
    command = ["python3 /opt/shop/current/main.py"]
    assert [text[:45] for text in pair.findings(command=command)] == [
        "differs: the symbolic link /opt/lib/libs.so.1",
        "differs: the symbolic link /opt/shop/current "]
    pair.standby.sh("rm /opt/shop/current /opt/lib/libs.so.1; cp -a /opt/shop/r2 /opt/shop/r1")
    assert "unfit: the symbolic link /opt/shop/current is missing" in pair.findings(command=command)


def test_a_standby_that_never_ran_the_service_needs_nothing_that_a_run_makes(pair):
    pair.both("mkdir /opt/shop; install -d -o nobody /var/lib/old /var/cache/shop\n"
              "printf '[Service]\\nStateDirectory=shop\\nRuntimeDirectory=shop\\n' >/opt/shop/unit")
    pair.owner.sh("""for file in /var/lib/shop/state /run/shop/pid /var/lib/old/sub/state \\
            /var/lib/old/dump /var/cache/shop/index; do
        install -d -o nobody $(dirname $file); install -o nobody -m 600 /dev/null $file; done""")
    pair.record({"/opt/shop/unit": DEFINES, "/var/lib/shop/state": READ, "/run/shop/pid": WRITE,
                 "/var/lib/old": WORKS_IN, "/var/lib/old/dump": READ,
                 "/var/lib/old/sub/state": WRITE, "/var/cache/shop/index": READ})
    assert not pair.findings()
    pair.standby.sh("rmdir /var/lib/old")
    assert pair.findings() == ["unfit: the directory /var/lib/old is missing"]


def test_what_an_earlier_run_has_left_in_run_is_not_demanded(pair):
    pair.both("echo /run/shop/shop.pid /run/shop/alias.sock /run/shop/table >/opt/shop.conf")
    pair.owner.sh("mkdir /run/shop; cd /run/shop; touch shop.pid table real; ln -s real alias.sock")
    record = {"/opt/shop.conf": READ, "/run/shop/shop.pid": WRITE, "/run/shop/table": READ}
    pair.record(record, ROOT)
    assert not pair.findings()
    pair.owner.sh("chown -R nobody /run/shop")
    pair.record(record, NOBODY)  # This user could not have made the directory.
    assert pair.findings() == ["differs: the directory /run/shop is missing"]


def test_a_successful_start_withdraws_a_warning_for_all_later_owners(pair):
    def move(run):
        pair.owner, pair.standby = pair.standby, pair.owner
        pair.record(record, run=run, started_ms=int(time.time() * 1000) + 50)
        time.sleep(0.1)

    record = dict.fromkeys(["/opt/main", "/opt/extra", "/opt/made"], READ)
    pair.both("echo x >/opt/main")
    pair.owner.sh("echo x | tee /opt/extra /opt/made")
    pair.record(record)
    assert pair.findings() == ["unfit: the file /opt/extra is missing",
                               "unfit: the file /opt/made is missing"]
    move(run=2)
    pair.owner.sh("echo x >/opt/made")
    assert not pair.findings()
    pair.owner.sh("rm /opt/made /opt/main")  # That proves nothing: the service runs already.
    assert not pair.findings()
    move(run=3)
    assert pair.findings() == ["unfit: the file /opt/main is missing",
                               "differs: the file /opt/extra is missing"]


@pytest.mark.parametrize("group, remedy", [
    ("web", "group php provides it, so run `holdfast resource move front --to php`; delete a "
            "group that this empties"),
    ("php", None)])
def test_the_socket_of_another_service_asks_for_one_group(pair, group, remedy):
    pair.owner.sh("mkdir /run/php; mkfifo -m 666 /run/php/socket")
    terms = {"command": ["serve /run/php/socket"]}
    pair.record({"/run/php/socket": WRITE}, ROOT)
    server = pair.owner.survey("describe-files", group="php", **terms)["specification"]
    pair.standby.survey("compare-files", id=2, specification=server)
    pair.record({}, ROOT)
    found = pair.compare(name="front", group=group, **terms)
    assert [(f["path"], f["remedy"]) for f in found] == ([("", remedy)] if remedy else [])


def give_own_etc(node):
    """Lets the node change its accounts and hosts. Its chown leaves the machine's /var alone."""
    node.mounts = (f"mkdir -p {node.top}/upper {node.top}/work; mount -nt overlay -o lowerdir=/etc,"
                   f"upperdir={node.top}/upper,workdir={node.top}/work x /etc\n"
                   'chown() { command chown $(echo "$@" | sed "s| /var$||"); }')


@pytest.mark.parametrize("account, change, finding", [
    ("shop", ":", None),
    ("shop", "usermod -u 4002 shop",
     "unfit: the user shop has the number 4002, but its files in /srv/disk have the UID 4001"),
    ("shop", "groupmod -g 4002 shop",
     "unfit: the user group shop has the number 4002, but its files in /srv/disk have the "
     "GID 4001"),
    ("root", "userdel shop",
     "differs: the user shop does not exist, but its files in /srv/disk have the UID 4001")])
def test_the_owners_of_files_on_the_storage_need_the_same_numbers(pair, account, change, finding):
    for node in pair.owner, pair.standby:
        give_own_etc(node)
    pair.both("useradd -u 4001 shop")
    pair.owner.sh("""mkdir -p /srv/disk/many /srv/disk/z/y/x; cd /srv/disk
        seq -f many/%g 1200 | xargs touch; install -o shop /dev/null z/y/x/mine
        install -g shop /dev/null z/y/x/ours; install -o 4999 /dev/null nameless""")
    pair.record({}, {"user": account, "groups": [account], "overrides_permissions": False})
    pair.standby.sh(change)
    assert pair.findings(mounts=["/srv/disk"]) == ([finding] if finding else [])
    pair.follow_remedies(mounts=["/srv/disk"])
    assert not pair.findings(mounts=["/srv/disk"])


@pytest.mark.parametrize("owner, is_compared", [("db1", True), ("db.example", False)])
def test_a_host_in_the_settings_is_compared_unless_it_is_the_owner(pair, owner, is_compared):
    give_own_etc(pair.owner)
    pair.owner.mounts += f"\nhostname {owner}"
    pair.both("echo host = db >/opt/shop.conf")
    pair.owner.sh("echo 192.0.2.9 db >>/etc/hosts")
    pair.record({"/opt/shop.conf": READ})
    assert pair.findings() == [
        "differs: /etc/hosts has no address for db, unlike on n1"] * is_compared


@pytest.mark.parametrize("on_owner, on_standby, finding", [
    ("zz-holdfast-boot.conf", "", None),
    ("", "zz-holdfast-boot.conf", None),
    ("zz-holdfast-boot.conf my.conf", "", "unfit: the file {}/my.conf is missing"),
    ("zz-holdfast-boot.conf", "my.conf", "differs: the file {}/my.conf exists, unlike on n1")])
def test_only_the_administrators_drop_ins_are_compared(pair, on_owner, on_standby, finding):
    drop_ins = "/etc/systemd/system/shop.service.d"
    for node, names in (pair.owner, on_owner), (pair.standby, on_standby):
        give_own_etc(node)
        node.sh(f"for name in {names}; do install -D /dev/null {drop_ins}/$name; done")
    pair.both("echo [Service] >/opt/shop.service")
    pair.record({"/opt/shop.service": DEFINES} |
                {f"{drop_ins}/{name}": DEFINES for name in on_owner.split()})
    assert pair.findings() == ([finding.format(drop_ins)] if finding else [])


@pytest.mark.parametrize("settings, damage, finding", [
    ("", "rm own.pem ca.pem /opt/ca.crt", None),
    ("", "echo >ca-certificates.crt",
     "differs: the file /etc/ssl/certs/ca-certificates.crt has other contents than on n1"),
    ("cert /etc/ssl/certs/own.pem", ":",
     "differs: the file /etc/ssl/certs/own.pem has other contents than on n1"),
    ("cert /etc/ssl/certs/own.pem", "rm own.pem",
     "unfit: the file /etc/ssl/certs/own.pem is missing"),
    ("ca-file ca.pem", "rm /opt/ca.crt", "unfit: the file /opt/ca.crt is missing")])
def test_of_a_trust_store_only_the_bundle_and_named_certificates_count(pair, settings, damage,
                                                                       finding):
    store = "/etc/ssl/certs"
    for number, node in enumerate([pair.owner, pair.standby]):
        give_own_etc(node)
        node.sh(f"""echo 'ca-base {store} {settings}' >/opt/shop.conf; mkdir -p {store}; cd {store}
            echo x | tee ca-certificates.crt /opt/ca.crt; ln -s /opt/ca.crt ca.pem
            echo {number} | tee own.pem n{number}.pem; ln -s own.pem 0123abc{number}.0""")
    read = ["/opt/shop.conf", "/opt/ca.crt",
            *(f"{store}/{name}" for name in ["ca-certificates.crt", "own.pem", "n0.pem"])]
    pair.record({store: LIST} | dict.fromkeys(read, READ))
    pair.standby.sh(f"cd {store}; {damage}")
    assert pair.findings() == ([finding] if finding else [])


def test_a_dependency_excuses_only_what_has_changed_since_its_start(pair):
    pair.owner.sh("echo >/opt/early; sleep 0.2; echo >/opt/late")
    late_ms = (pair.owner.top / "opt/late").stat().st_ctime_ns // 1000000
    pair.record({"/opt/early": RUN, "/opt/late": RUN})
    assert pair.findings(has_maker=True, group_started_ms=late_ms) == [
        "unfit: the file /opt/early is missing"]


@pytest.mark.parametrize("more, is_news", [
    (":", False), ("touch hosts/local/site", True), ("chown root hosts/local", True)])
def test_a_directory_may_lack_the_empty_ones_that_the_service_makes(pair, more, is_news):
    pair.both("install -d -o nobody /etc/opt/hosts")
    pair.owner.sh(f"cd /etc/opt; install -d -o nobody hosts/local; {more}")
    pair.record({})
    assert pair.findings(command=["serve /etc/opt/hosts"]) == [
        "differs: the directory /etc/opt/hosts is empty, unlike on n1"] * is_news


def test_an_empty_directory_that_the_service_makes_and_lists_may_be_missing(pair):
    pair.both("install -d -o nobody /etc/opt/hosts")
    pair.owner.sh("install -d -o nobody /etc/opt/hosts/local /etc/opt/given")
    pair.record({"/etc/opt/hosts/local": LIST, "/etc/opt/given": LIST})
    assert pair.findings() == ["differs: the directory /etc/opt/given is missing"]


@pytest.mark.parametrize("name, is_news", [("login.defs", False), ("shop.conf", True)])
def test_the_systems_settings_for_logins_name_nothing_for_a_service(pair, name, is_news):
    pair.both(f"mkdir /var/lib/mail; echo MAIL_DIR /var/lib/mail >/etc/opt/{name}")
    pair.owner.sh("touch /var/lib/mail/alice")
    pair.record({f"/etc/opt/{name}": READ})
    assert bool(pair.findings()) == is_news


def test_a_port_that_is_taken_and_an_address_that_is_missing(pair):
    with socket.create_server(("127.0.0.1", 0)) as other:
        port = other.getsockname()[1]
        command = [f"serve {port} 192.0.2.77:81"]
        pair.record({}, ports=[("0.0.0.0", port), ("192.0.2.77", 81), ("192.0.2.78", 81)])
        assert pair.findings(command=command) == [
            f"unfit: another program uses TCP port {port}",
            "unfit: the service listens on the address 192.0.2.77, which this node does not have"]
    assert not pair.findings(command=command, floating_addresses=["192.0.2.77/24"])


def test_root_reads_nothing_for_a_user_that_the_user_could_not(pair):
    pair.both("echo guess >/opt/secret; chmod 600 /opt/secret; echo guess >/opt/settings")
    pair.record({"/opt/settings": READ})
    pair.standby.sh("ln -sf secret /opt/settings")
    right_guess = pair.findings()
    pair.standby.sh("echo other >/opt/secret")
    assert pair.findings() == right_guess
    assert not (pair.standby.top / "data/observed/1.hashes").exists()


def test_a_users_settings_do_not_reveal_what_the_user_cannot_see(pair):
    pair.both("install -o nobody -m 644 /dev/null /opt/a.conf\n"
              "echo /srv/private /srv/private/name >/opt/a.conf; mkdir -m 700 /srv/private")
    pair.owner.sh("echo x >/srv/private/name")
    pair.record({"/opt/a.conf": READ})
    assert b"/srv/private/name" not in pair.owner.survey("describe-files")["specification"]


def test_a_name_that_is_not_utf8_is_compared_but_neither_printed_nor_offered(pair):
    pair.owner.sh(r"echo x >/opt/$(printf 'caf\351')")
    pair.record({"/opt/cafe": READ})
    record = pair.owner.top / "data/observed/1.record"
    record.write_bytes(record.read_bytes().replace(b"cafe", b"caf\xe9")
                       .replace(b"gap\xa0", b"gap\xa4caf\xe9"))
    specification = pair.owner.survey("describe-files")["specification"]
    compared = pair.standby.survey("compare-files", specification=specification)
    assert compared["gap"] == "caf\ufffd"
    assert [(f["path"], f["text"]) for f in compared["findings"]] == [
        ("", "the file /opt/caf? is missing")]


def test_a_directory_that_a_script_would_create_may_be_missing_but_not_closed(pair):
    pair.both("printf '#!/bin/sh\\nmkdir -p /var/log/shop\\n' >/opt/start; chmod +x /opt/start")
    pair.owner.sh("install -d -o nobody /var/log/shop; touch /var/log/shop/shop.log")
    pair.record({"/opt/start": READ | RUN, "/var/log/shop/shop.log": WRITE})
    assert not pair.findings()
    pair.standby.sh("mkdir /var/log/shop")
    assert pair.findings() == [
        "differs: unlike on n1, the user nobody may not write to the directory /var/log/shop"]


def test_a_leftover_pid_file_is_no_news(pair):
    pair.both("echo 1 >/run/shop.pid")
    pair.record({"/run/shop.pid": WRITE}, ROOT, started_ms=1)
    assert not pair.findings()


def test_the_digest_is_steady_and_files_of_deleted_resources_go(pair):
    pair.both(SHOP)
    pair.record(SHOP_RECORD)
    first = pair.owner.survey("describe-files")
    pair.owner.sh("touch /opt/shop/main.py; head -c 1m /dev/zero >/var/log/shop/other.log")
    assert "specification" not in pair.owner.survey("describe-files", known_digest=first["digest"])
    assert pair.standby.survey("compare-files")["digest"] == 0
    pair.standby.survey("compare-files", specification=first["specification"])
    assert pair.standby.survey("compare-files")["digest"] == first["digest"]
    observed = pair.standby.top / "data/observed"
    shutil.copy(observed / "1.specification", observed / "2.specification")
    pair.standby.sh(f"{BUILD}/holdfast-monitor compare-files",
                    msgpack.packb({"dir": str(observed), "keep": [2]}))
    assert os.listdir(observed) == ["2.specification"]


def test_a_file_system_that_hangs_is_a_finding(pair):
    pair.both("mkdir /srv/remote; echo x >/srv/remote/app")
    pair.record({"/srv/remote/app": RUN})
    pair.standby.mounts = ("exec 9<>/dev/fuse; mount -ni -t fuse "  # No server ever answers.
                           "-o fd=9,rootmode=40000,user_id=0,group_id=0 x /srv/remote")
    assert pair.findings() == [
        "unfit: the file system at /srv/remote does not respond, or has an error"]


def test_storage_that_hangs_keeps_one_process_and_no_description_waiting(pair):
    pair.record({})
    request = {"dir": f"{pair.owner.top}/data/observed",
               "resources": [{"id": 1, "mounts": ["/srv"]}]}
    (pair.owner.top / "opt/request").write_bytes(msgpack.packb(request))
    said = pair.owner.sh(f"""mkfifo /opt/hold
        {sys.executable} {hanging_mount.__file__} /srv unkillable cached </opt/hold >/opt/said &
        exec 9>/opt/hold; until [ -s /opt/said ]; do sleep 0.1; done
        for _ in 1 2 3; do
            {BUILD}/holdfast-monitor describe-files </opt/request | grep -ac specification
        done
        for task in /proc/[0-9]*; do
            readlink $task/fd/3 || :
        done | grep -c {pair.owner.top}/data/observed/owners""")
    assert said.split() == [b"1"] * 4


def test_files_that_are_opened_only_later_are_compared_too(pair):
    pair.both("mkdir -p /opt/shop/pages; cd /opt/shop; echo x | tee main.py pages/a.html\n"
              "cd /etc/opt; echo 'map hash:/etc/opt/users' >main.cf; echo $$ >users.db; >users")
    pair.record({"/opt/shop/main.py": READ, "/etc/opt/main.cf": READ})
    command = ["python3 /opt/shop/main.py"]
    assert not pair.findings(command=command)
    pair.standby.sh("rm /opt/shop/pages/a.html; touch -d yesterday /etc/opt/users.db")
    assert pair.findings(command=command) == [
        "differs: the file /etc/opt/users.db is older than its source, unlike on n1",
        "differs: the file /opt/shop/pages/a.html is missing"]


def test_the_volumes_of_a_container_stand_in_for_a_record(pair):
    pair.both("mkdir -p /srv/db /srv/site; echo x | tee /srv/db/table /srv/site/a /opt/settings")
    pair.standby.sh("echo y | tee /opt/settings /srv/db/table")
    terms = {"volumes": ["/srv/db:/db", "/srv/site:/www:z,ro", "/opt/settings:/etc/s", "named:/n"]}
    differs = "differs: the file /opt/settings has other contents than on n1"
    assert pair.findings(**terms, group_started_ms=2 ** 50) == [differs]
