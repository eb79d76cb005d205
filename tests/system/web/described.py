"""A client that holds each request and answer against the openapi.json of its server."""

import re
import urllib.parse

import jsonschema

PREFIX = "/api/v1"


def quoted(name):
    return urllib.parse.quote(name, safe="")


def process(command="exec sleep 9999", **properties):
    return {"type": "process", "properties": {"CommandLine": command, **properties}}


def schema_in(part, media_type):
    return part["content"][media_type]["schema"]


def closed(components):
    """The document lets later versions add fields. This version must name all of its own."""
    return {**components, "schemas": {name: {"additionalProperties": False, **schema}
                                      for name, schema in components["schemas"].items()}}


class Described:
    def __init__(self, web):
        self.web = web
        self.document = web.get(PREFIX + "/openapi.json").json
        self.operations = {(verb.upper(), path): operation
                           for path, item in self.document["paths"].items()
                           for verb, operation in item.items()}
        self.calls = {key: op for key, op in self.operations.items() if "x-holdfast-call" in op}
        self.components = closed(self.document["components"])
        self.served = set()  # The operations that have been answered with success.

    def validate(self, value, schema):
        whole = {**schema, "components": self.components}
        jsonschema.Draft202012Validator(whole).validate(value)

    def find(self, verb, target):
        path = target.partition("?")[0]
        return next(key for key in self.operations
                    if key[0] == verb and re.fullmatch(re.sub(r"{\w+}", "[^/]+", key[1]), path))

    def __call__(self, verb, target, body=None, status=None, **headers):
        """Asserts `status`, or else success. An underscore in a header's name stands for a dash."""
        key = self.find(verb, target)
        operation = self.operations[key]
        answer = self.web.request(verb, PREFIX + target, body,
                                  {name.replace("_", "-"): v for name, v in headers.items()})
        assert answer.status == status if status else answer.status < 300, (verb, target, answer)
        if answer.status >= 400:
            response = self.document["components"]["responses"]["Problem"]
        else:
            response = operation["responses"][str(answer.status)]
            self.served.add(key)
            if body:
                self.validate(body, schema_in(operation["requestBody"], "application/json"))
        assert all(header in answer.headers for header in response.get("headers", ()))
        if answer.status != 204:
            self.validate(answer.json, schema_in(response, answer.headers.get_content_type()))
        return answer

    def get(self, target):
        return self("GET", target).json

    def end_of(self, answer):
        """Waits for the operation that `answer` has begun."""
        assert answer.status == 202, answer
        end = self.get(answer.headers["Location"].removeprefix(PREFIX) + "?wait=60s")
        assert end["ended"], end
        return end

    def run(self, verb, target, body=None):
        end = self.end_of(self(verb, target, body))
        assert end["outcome"] == "done", end
        return end
