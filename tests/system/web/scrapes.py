"""Scrapes of /metrics, and what promtool makes of them."""

import json
import re
import subprocess

from harness import TOP, wait_for

RULES = TOP / "packaging/monitoring/holdfast.rules.yml"
SAMPLE = re.compile(r"^((\w+)(?:\{(.*)\})?) (\S+)$", re.M)
LABEL = re.compile(r'(\w+)="((?:[^"\\]|\\.)*)"')


def promtool(*args, text=None):
    done = subprocess.run(["promtool", *args], input=text, text=True, capture_output=True)
    assert done.returncode == 0, done.stdout + done.stderr


class Scrape:
    def __init__(self, web, **options):
        def ask():  # On a busy machine a scrape may run out of time.
            answer = web.get("/metrics", **options)
            return answer.status != 503 and answer

        answer = wait_for(ask, 60)
        assert answer.status == 200, answer
        assert answer.headers["Content-Type"].startswith("text/plain; version=0.0.4")
        self.text = answer.text
        found = SAMPLE.findall(self.text)
        self.series = {whole: float(number) for whole, _, _, number in found}
        assert len(self.series) == len(found), "a series is there twice"
        self.samples = [
            (name, {k: re.sub(r"\\(.)", r"\1", v) for k, v in LABEL.findall(labels)}, float(number))
            for _, name, labels, number in found]
        self.names = {name for name, _, _ in self.samples}
        self.types = dict(re.findall(r"^# TYPE (\w+) (\w+)$", self.text, re.M))

    def by(self, name, label, **labels):
        """The samples of a metric that have these labels, by the value of another one."""
        return {has.get(label): number for called, has, number in self.samples
                if called == name and labels.items() <= has.items()}

    def value(self, name, **labels):
        return self.by(name, None, **labels).get(None)


def assert_firing(folder, scrapes, *alerts):
    """Asserts that exactly `alerts`, each a dict of labels, fire when the nodes go on answering for
    a quarter of an hour as they do in `scrapes`. A node whose scrape is None cannot be reached."""
    def labelled(series, node):
        own = f'job="holdfast",instance="{node}"'
        return series.replace("{", "{" + own + ",", 1) if "{" in series else f"{series}{{{own}}}"

    inputs = [{"series": labelled(series, node), "values": f"{number:f}x15"}
              for node, scrape in scrapes.items()
              for series, number in ({"up": 1, **scrape.series} if scrape else {"up": 0}).items()]
    expected = [
        {"value": 1, "labels": "{" + ",".join(f"{k}={json.dumps(v)}" for k, v in a.items()) + "}"}
        for a in alerts]
    query = {"eval_time": "15m", "exp_samples": expected,
             "expr": 'sum without (alertstate, job, severity) (ALERTS{alertstate="firing"})'}
    test = folder / "test.yml"
    test.write_text(json.dumps({
        "rule_files": [str(RULES)], "evaluation_interval": "1m",
        "tests": [{"interval": "1m", "input_series": inputs, "promql_expr_test": [query]}]}))
    promtool("test", "rules", test)
