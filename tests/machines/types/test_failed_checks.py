"""CheckFailures: which failed health checks are repeated, and how often."""
import pytest
from hosts import cluster
from ocf_site import PUPPET, PUPPET_PATH, Puppet

# Each check takes its exit status from the next line of the file NAME.answers, if there is one.
ANSWER = """answers=/tmp/$HOLDFAST_RESOURCE.answers
if [ -s $answers ]; then status=$(head -1 $answers); sed -i 1d $answers; exit $status; fi
"""
SCRIPT = """#!/bin/sh
case $1 in
online) touch /tmp/up ;;
offline | terminate) rm -f /tmp/up ;;
is-alive) test -e /tmp/up && . /tmp/answer ;;
esac
"""
OFTEN = ("IsAlivePollInterval=50", "RestartAction=none")


@pytest.fixture(scope="module")
def node():
    with cluster(1) as (n1,):
        n1.write("/tmp/answer", ANSWER)
        n1.write("/tmp/script", SCRIPT, 0o755)
        n1.write(PUPPET_PATH, PUPPET, 0o755)
        yield n1


def checks_until_failure(node, name, answers):
    node.holdfast("resource", "online", name)
    node.wait("resource", name, "Online")
    node.sh(f"printf '%s\\n' {answers} >/tmp/draft; mv /tmp/draft /tmp/{name}.answers")
    node.wait("resource", name, "Failed")
    return len(answers.split()) - len(node.sh(f"cat /tmp/{name}.answers").split())


@pytest.mark.parametrize("kind, properties", [
    ("process", ["CommandLine=sleep 999", "CheckCommand=sh /tmp/answer"]),
    ("script", ["ScriptFilepath=/tmp/script", "LooksAlivePollInterval=10"])])
def test_only_consecutive_failures_count(node, kind, properties):
    node.holdfast("group", "create", f"g{kind}")
    node.holdfast("resource", "create", f"g{kind}/{kind}", "--type", kind, *OFTEN, *properties)
    assert checks_until_failure(node, kind, "1 1 0 1 1 0 1 1 1 1") == 9
    node.wait_for_monitor_log(f"{kind}: health check failure 2 of 3")
    node.wait_for_monitor_log(f"{kind}: the health check passes again")


@pytest.mark.parametrize("answers, limit, checks", [
    ("1 1 1 1 1", 4, 4), ("1 1", 1, 1), ("7 7", 3, 1), ("1 7 7", 3, 2), ("8 8", 3, 1)])
def test_an_agent_that_is_certain_is_not_asked_again(node, answers, limit, checks):
    agent = Puppet(node, *OFTEN, "LooksAlivePollInterval=1h", f"CheckFailures={limit}")
    agent.before("monitor", ANSWER)
    assert checks_until_failure(node, agent.name, answers) == checks


def test_a_recheck_does_not_wait_for_the_next_thorough_check(node):
    agent = Puppet(node, "LooksAlivePollInterval=50", "IsAlivePollInterval=1h",
                   "RecheckInterval=50")
    agent.before("monitor", ANSWER)
    assert checks_until_failure(node, agent.name, "1 1 1 1 1") == 4  # The first is a quick check.
