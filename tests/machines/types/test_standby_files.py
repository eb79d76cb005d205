"""What a standby finds out about a service's libraries and configuration, and about its files if
the start was not observed."""
import os
import pathlib
import subprocess
import tempfile

import msgpack
import pytest
from hosts import BUILD, wait_for

DEEP = {"thorough": True, "periodic": True, "observe": True}
NGINX_FAILS = "the configuration test of nginx fails"


@pytest.fixture
def top():
    """A directory that all users may enter. Those below /tmp would not be observed."""
    with tempfile.TemporaryDirectory(dir="/var/tmp") as name:
        os.chmod(name, 0o755)
        yield pathlib.Path(name)


def check(properties, program="holdfast-monitor", kind="Generic Application", before=(), env=None,
          **more):
    """Returns the answer, and the failure of the configuration test, if any, in a list."""
    question = {"type": kind, "dir": "/", "properties": properties, "node": "n1", "group": "g",
                "resource": "r", **DEEP, **more}
    lines = subprocess.run([*before, BUILD / program, "could-start"], input=msgpack.packb(question),
                           env=env, check=True, stdout=subprocess.PIPE).stdout.decode().splitlines()
    seen = [line.split(" ", 2) for line in lines if line.startswith("seen=")]
    return "".join(lines[len(seen):]), [text for _, _, text in seen if text]


def suspected(command, **properties):
    answer, failures = check({"CommandLine": command, **properties})
    assert answer == ""
    return failures


def test_a_missing_library_is_named_and_none_of_the_program_runs(top):
    (top / "lib.c").write_text('#include <stdio.h>\nint f(void) { return 0; }\n'
                               '__attribute__((constructor)) static void mark(void)\n'
                               f'{{ fopen("{top}/ran", "w"); }}\n')
    (top / "main.c").write_text("int f(void);\nint main(void) { return f(); }\n")
    subprocess.run("cc -shared -fPIC -o libshop.so lib.c && cc -o server main.c -L. -lshop",
                   shell=True, cwd=top, check=True)
    (top / "script").write_text(f"#!{top}/server\n")
    (top / "script").chmod(0o755)
    (top / "variables").write_text(f"LD_LIBRARY_PATH={top}\n")
    server = {"CommandLine": f"exec {top}/server"}
    missing = f"the program {top}/server needs the library libshop.so, which is missing"
    assert check(server)[0] == missing
    assert check({"ScriptFilepath": f"{top}/script"}, "drivers/script", "script")[0] == missing
    os.chown(top / "server", 65534, 0)
    assert not check(server)[0]  # Root does not load the program of another user.
    assert check({**server, "User": "nobody"})[0] == missing
    os.chown(top / "server", 0, 0)
    assert not check(server, thorough=False)[0]
    assert not check(server, mounts=["/srv/data"])[0]
    assert not check({**server, "EnvironmentFiles": [f"{top}/variables"]})[0]
    server["Environment"] = [f"LD_LIBRARY_PATH={top}"]
    assert not check(server)[0]
    assert not (top / "ran").exists()
    (top / "libshop.so").write_text("")
    assert check(server)[0].endswith("libshop.so, which is damaged")


def certificate(top, days):
    """One that is valid for 0 days has expired a second later."""
    return subprocess.run(
        "openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key -out request "
        f"-subj /CN=shop && openssl x509 -req -in request -key key -days {days}",
        shell=True, cwd=top, check=True, capture_output=True, text=True).stdout


def survey(top, verb, **request):
    question = {"dir": f"{top}/data/observed", "key": 1,
                "resources": [{"id": 1, "name": "r", "group": "g", "owner": "n1", **request}]}
    return msgpack.unpackb(subprocess.run(
        [BUILD / "holdfast-monitor", verb], input=msgpack.packb(question), check=True,
        stdout=subprocess.PIPE, timeout=120).stdout)


def test_without_a_record_the_paths_that_the_settings_name_are_compared():
    """This machine is first the owner, and then a standby with defects."""
    with tempfile.TemporaryDirectory(dir="/opt") as name:
        top = pathlib.Path(name)
        top.chmod(0o755)
        for directory in "data", "sites.d", "work":
            (top / directory).mkdir()
        os.chown(top / "work", 65534, 0)
        os.mkfifo(top / "sites.d/pipe.conf")
        (top / "main.conf").write_text(f"include {top}/sites.d/*.conf;\n" * 1000)
        (top / "sites.d/shop.conf").write_text(f'ssl_certificate "{top}/site.pem";\n')
        (top / "site.pem").write_text(certificate(top, 20000))
        (top / "main.py").write_text("\n")
        described = survey(top, "describe-files", unobserved="no fanotify", user="nobody",
                           directory=f"{top}/work",
                           command=[f"exec python3 {top}/main.py -c {top}/main.conf"])
        assert described["gap"] == "its start on n1 was not observed: no fanotify"

        def defects():
            return " ".join(f["text"] for f in survey(top, "compare-files")["findings"]
                            if f["kind"] == "unfit")

        assert not defects()
        (top / "site.pem").write_text(certificate(top, 0))
        wait_for(lambda: f"the certificate {top}/site.pem expired" in defects(), "it has expired")
        (top / "main.py").unlink()
        os.chown(top / "work", 0, 0)
        assert f"the file {top}/main.py is missing" in defects()
        assert f"nobody may not write to the directory {top}/work" in defects()


@pytest.mark.parametrize("command, valid", [
    ("exec /usr/sbin/haproxy -db -f {}", "frontend web\n bind :80\n"),
    ("nginx -g 'daemon off;' -c {}", "events {}\n")])
def test_a_server_that_runs_as_a_process_tests_its_configuration(top, command, valid):
    command = command.format(top / "server.conf")
    (top / "server.conf").write_text(valid)
    assert not suspected(command)
    (top / "server.conf").write_text(valid + "misspelt 1;\n")
    assert [text for text in suspected(command) if text.startswith("the configuration test of")]
    assert not suspected(f"{command} $(touch {top}/ran)")
    assert not (top / "ran").exists()


def test_an_audit_library_of_the_program_does_not_run(top):
    (top / "audit.c").write_text('#include <stdio.h>\nunsigned la_version(unsigned v)\n'
                                 f'{{ fopen("{top}/ran", "w"); return v; }}\n')
    (top / "main.c").write_text("int main(void) { return 0; }\n")
    subprocess.run(f"cc -shared -fPIC -o audit.so audit.c && cc -Wl,--audit,{top}/audit.so main.c",
                   shell=True, cwd=top, check=True)
    assert not check({"CommandLine": f"{top}/a.out"})[0]
    assert not (top / "ran").exists()


def test_root_runs_no_program_that_another_user_could_change(top):
    (top / "bin").mkdir()
    (top / "bin/nginx").write_text("#!/bin/sh\necho '[emerg] misspelt'; exit 1\n")
    (top / "bin/nginx").chmod(0o755)
    (top / "empty.conf").touch()
    command = f"{top}/bin/nginx -c {top}/empty.conf"
    assert suspected(command) == [NGINX_FAILS]
    for path in top / "bin/nginx", top / "bin":
        os.chown(path, 65534, 0)
        assert not suspected(command)
        assert suspected(command, User="nobody") == [NGINX_FAILS]
        os.chown(path, 0, 0)


def test_a_failed_validation_counts_unless_the_floating_ip_may_be_the_cause(top):
    agent = top / "resource.d/test/server"
    agent.parent.mkdir(parents=True)
    agent.write_text(f"""#!/bin/sh
        [ $1 != meta-data ] || exec echo '<resource-agent name="server"><parameters>
            <parameter name="config"/></parameters>
            <actions><action name="validate-all" timeout="5s"/></actions></resource-agent>'
        cat {top}/output; exit 1""")
    agent.chmod(0o755)

    def counts(output="", config="", **more):
        (top / "output").write_text(output)
        (top / "server.conf").write_text(config)
        answer = check({"config": f"{top}/server.conf"}, "drivers/ocf", "ocf:test:server",
                       env={**os.environ, "OCF_ROOT": str(top)}, dir=str(top), has_providers=True,
                       **more)[0]
        assert "validate-all fails" in answer
        return not answer.startswith("unsure=")

    addresses = {"only_addresses": ["10.0.0.80/24"]}
    assert not counts()
    assert counts(**addresses)
    assert not counts(output="bind: Cannot assign requested address\n", **addresses)
    assert not counts(config="listen 10.0.0.80:80;\n", **addresses)
