# Written by `make generate` from api/calls.def. Do not edit.
"""One method for each call. docs/api/calls.md says what they do and answer."""

from collections.abc import Mapping, Sequence
from typing import Any

from .family import Changed, Family, Instructions, Kind, Read, Texts

KINDS = {
    "cluster.status": Kind.READS,
    "cluster.attention": Kind.READS,
    "cluster.risk": Kind.READS,
    "cluster.readiness": Kind.READS,
    "cluster.validate": Kind.READS,
    "cluster.probe": Kind.READS,
    "cluster.overview": Kind.READS,
    "cluster.time": Kind.READS,
    "cluster.get": Kind.READS,
    "cluster.set": Kind.COMMAND,
    "cluster.maintenance": Kind.COMMAND,
    "cluster.management": Kind.COMMAND,
    "cluster.update_level": Kind.COMMAND,
    "cluster.set_witness": Kind.ACTS,
    "cluster.survey": Kind.READS,
    "cluster.recover": Kind.ACTS,
    "cluster.digest": Kind.READS,
    "identity.get": Kind.READS,
    "identity.assume": Kind.READS,
    "access.list": Kind.READS,
    "access.grant": Kind.COMMAND,
    "access.deny": Kind.COMMAND,
    "access.undeny": Kind.COMMAND,
    "access.remove": Kind.COMMAND,
    "token.create": Kind.COMMAND,
    "cluster.secure": Kind.COMMAND,
    "node.list": Kind.READS,
    "node.get": Kind.READS,
    "node.metrics": Kind.READS,
    "node.report": Kind.READS,
    "node.pause": Kind.COMMAND,
    "node.resume": Kind.COMMAND,
    "node.evict": Kind.COMMAND,
    "node.rekey": Kind.ACTS,
    "node.set": Kind.COMMAND,
    "fence.create": Kind.COMMAND,
    "fence.delete": Kind.COMMAND,
    "fence.agents": Kind.READS,
    "fence.describe": Kind.READS,
    "fence.level": Kind.COMMAND,
    "fence.node": Kind.COMMAND,
    "fence.confirm": Kind.COMMAND,
    "fence.list": Kind.READS,
    "fence.test": Kind.READS,
    "fence.watchdog": Kind.ACTS,
    "witness.step": Kind.ACTS,
    "witness.poll": Kind.READS,
    "disk.test": Kind.ACTS,
    "disk.release": Kind.ACTS,
    "group.list": Kind.READS,
    "group.get": Kind.READS,
    "group.create": Kind.COMMAND,
    "group.propose": Kind.READS,
    "group.visit": Kind.READS,
    "group.delete": Kind.COMMAND,
    "group.online": Kind.COMMAND,
    "group.offline": Kind.COMMAND,
    "group.move": Kind.COMMAND,
    "group.set": Kind.COMMAND,
    "group.cancel": Kind.COMMAND,
    "group.depend": Kind.COMMAND,
    "group.undepend": Kind.COMMAND,
    "group.rename": Kind.COMMAND,
    "resource.list": Kind.READS,
    "resource.get": Kind.READS,
    "resource.predict_guard": Kind.READS,
    "resource.rehearse_take_over": Kind.READS,
    "resource.logs": Kind.READS,
    "resource.control": Kind.ACTS,
    "resource.create": Kind.COMMAND,
    "resource.delete": Kind.COMMAND,
    "resource.online": Kind.COMMAND,
    "resource.offline": Kind.COMMAND,
    "resource.restart": Kind.COMMAND,
    "resource.fail": Kind.COMMAND,
    "resource.run": Kind.COMMAND,
    "resource.depend": Kind.COMMAND,
    "resource.undepend": Kind.COMMAND,
    "resource.dependencies": Kind.COMMAND,
    "resource.move": Kind.COMMAND,
    "resource.maintenance": Kind.COMMAND,
    "resource.lock": Kind.COMMAND,
    "resource.unlock": Kind.COMMAND,
    "resource.set": Kind.COMMAND,
    "resource.add_owner": Kind.COMMAND,
    "resource.remove_owner": Kind.COMMAND,
    "resource.rename": Kind.COMMAND,
    "guest.list": Kind.READS,
    "guest.get": Kind.READS,
    "guest.define": Kind.ACTS,
    "guest.adopt": Kind.ACTS,
    "guest.release": Kind.ACTS,
    "guest.local": Kind.READS,
    "guest.claim": Kind.ACTS,
    "guest.hand_in": Kind.ACTS,
    "guest.tunnel": Kind.READS,
    "operation.list": Kind.READS,
    "operation.get": Kind.READS,
    "type.list": Kind.READS,
    "type.get": Kind.READS,
    "network.list": Kind.READS,
    "network.get": Kind.READS,
    "network.set": Kind.COMMAND,
    "network.rename": Kind.COMMAND,
    "interface.get": Kind.READS,
    "attribute.list": Kind.READS,
    "attribute.view": Kind.READS,
    "attribute.set": Kind.COMMAND,
    "attribute.delete": Kind.COMMAND,
    "registry.get": Kind.READS,
    "registry.read": Kind.READS,
    "registry.write": Kind.COMMAND,
    "events.list": Kind.READS,
    "stories.list": Kind.READS,
    "stories.get": Kind.READS,
    "why.get": Kind.READS,
    "history.get": Kind.READS,
    "whatif.run": Kind.READS,
    "invitation.create": Kind.COMMAND,
    "invitation.list": Kind.READS,
    "invitation.revoke": Kind.COMMAND,
    "identity.prove": Kind.READS,
    "user.join": Kind.ACTS,
}


class IdentityCalls(Family[Read, Changed]):
    def get(self, *, stale: bool | None = None) -> Read:
        return self._read("identity.get", {"stale": stale})

    def assume(
        self,
        kind: str,
        address: str,
        *,
        role: str | None = None,
        name: str | None = None,
        uid: int | None = None,
        gids: Texts | None = None,
        key: str | None = None,
        subject: str | None = None,
        stale: bool | None = None,
    ) -> Read:
        return self._read("identity.assume", {
            "kind": kind,
            "address": address,
            "role": role,
            "name": name,
            "uid": uid,
            "gids": gids,
            "key": key,
            "subject": subject,
            "stale": stale,
        })

    def prove(
        self,
        *,
        invitation: bytes | None = None,
        secret: bytes | None = None,
        authority: bool | None = None,
        stale: bool | None = None,
    ) -> Read:
        return self._read("identity.prove", {
            "invitation": invitation,
            "secret": secret,
            "authority": authority,
            "stale": stale,
        })


class AccessCalls(Family[Read, Changed]):
    def list(self, *, stale: bool | None = None) -> Read:
        return self._read("access.list", {"stale": stale})

    def grant(
        self,
        name: str,
        *,
        access: str | None = None,
        groups: Texts | None = None,
    ) -> Changed:
        return self._change("access.grant", {"name": name, "access": access, "groups": groups})

    def deny(self, name: str) -> Changed:
        return self._change("access.deny", {"name": name})

    def undeny(self, name: str) -> Changed:
        return self._change("access.undeny", {"name": name})

    def remove(self, name: str) -> Changed:
        return self._change("access.remove", {"name": name})


class TokenCalls(Family[Read, Changed]):
    def create(
        self,
        name: str,
        digest: str,
        *,
        access: str | None = None,
        groups: Texts | None = None,
    ) -> Changed:
        return self._change("token.create", {
            "name": name,
            "digest": digest,
            "access": access,
            "groups": groups,
        })


class NodeCalls(Family[Read, Changed]):
    def list(self, *, stale: bool | None = None) -> Read:
        return self._read("node.list", {"stale": stale})

    def get(self, name: str, *, stale: bool | None = None) -> Read:
        return self._read("node.get", {"name": name, "stale": stale})

    def metrics(self, *, after: int | None = None, stale: bool | None = None) -> Read:
        return self._read("node.metrics", {"after": after, "stale": stale})

    def report(
        self,
        id: int,
        *,
        name: str | None = None,
        offset: int | None = None,
        since_ms: int | None = None,
        until_ms: int | None = None,
        definition: bytes | None = None,
        with_arguments: bool | None = None,
        with_output: bool | None = None,
        stale: bool | None = None,
    ) -> Read:
        return self._read("node.report", {
            "id": id,
            "name": name,
            "offset": offset,
            "since_ms": since_ms,
            "until_ms": until_ms,
            "definition": definition,
            "with_arguments": with_arguments,
            "with_output": with_output,
            "stale": stale,
        })

    def pause(
        self,
        name: str,
        *,
        drain: bool | None = None,
        target: str | None = None,
        flags: int | None = None,
    ) -> Changed:
        return self._change("node.pause", {
            "name": name,
            "drain": drain,
            "target": target,
            "flags": flags,
        })

    def resume(self, name: str, *, flags: int | None = None) -> Changed:
        return self._change("node.resume", {"name": name, "flags": flags})

    def evict(
        self,
        name: str,
        *,
        flags: int | None = None,
        risk_running_twice: bool | None = None,
    ) -> Changed:
        return self._change("node.evict", {
            "name": name,
            "flags": flags,
            "risk_running_twice": risk_running_twice,
        })

    def rekey(self, name: str, *, replaces: str | None = None) -> Changed:
        return self._change("node.rekey", {"name": name, "replaces": replaces})

    def set(
        self,
        name: str,
        *,
        properties: Mapping[str, Any] | None = None,
        expect: int | None = None,
    ) -> Changed:
        return self._change("node.set", {"name": name, "properties": properties, "expect": expect})


class FenceCalls(Family[Read, Changed]):
    def create(
        self,
        name: str,
        *,
        properties: Mapping[str, Any] | None = None,
        force: bool | None = None,
        expect: int | None = None,
    ) -> Changed:
        return self._change("fence.create", {
            "name": name,
            "properties": properties,
            "force": force,
            "expect": expect,
        })

    def delete(self, name: str, *, expect: int | None = None) -> Changed:
        return self._change("fence.delete", {"name": name, "expect": expect})

    def agents(self, *, stale: bool | None = None) -> Read:
        return self._read("fence.agents", {"stale": stale})

    def describe(self, agent: str, *, stale: bool | None = None) -> Read:
        return self._read("fence.describe", {"agent": agent, "stale": stale})

    def level(self, name: str, level: int, devices: Texts, *, expect: int | None = None) -> Changed:
        return self._change("fence.level", {
            "name": name,
            "level": level,
            "devices": devices,
            "expect": expect,
        })

    def node(self, name: str, *, flags: int | None = None) -> Changed:
        return self._change("fence.node", {"name": name, "flags": flags})

    def confirm(self, name: str) -> Changed:
        return self._change("fence.confirm", {"name": name})

    def list(self, *, stale: bool | None = None) -> Read:
        return self._read("fence.list", {"stale": stale})

    def test(self, name: str, *, stale: bool | None = None) -> Read:
        return self._read("fence.test", {"name": name, "stale": stale})

    def watchdog(
        self,
        name: str,
        *,
        begin: bool | None = None,
        force: bool | None = None,
        passed: bool | None = None,
    ) -> Changed:
        return self._change("fence.watchdog", {
            "name": name,
            "begin": begin,
            "force": force,
            "passed": passed,
        })


class WitnessCalls(Family[Read, Changed]):
    def step(
        self,
        name: str,
        step: str,
        *,
        device: str | None = None,
        disk: str | None = None,
        uuid: str | None = None,
        token: str | None = None,
        address: str | None = None,
        port: int | None = None,
        force: bool | None = None,
    ) -> Changed:
        return self._change("witness.step", {
            "name": name,
            "step": step,
            "device": device,
            "disk": disk,
            "uuid": uuid,
            "token": token,
            "address": address,
            "port": port,
            "force": force,
        })

    def poll(
        self,
        *,
        uuid: str | None = None,
        trouble: str | None = None,
        challenges: bool | None = None,
        challenged: bool | None = None,
        may_yield: bool | None = None,
        stale: bool | None = None,
    ) -> Read:
        return self._read("witness.poll", {
            "uuid": uuid,
            "trouble": trouble,
            "challenges": challenges,
            "challenged": challenged,
            "may_yield": may_yield,
            "stale": stale,
        })


class DiskCalls(Family[Read, Changed]):
    def test(self, name: str) -> Changed:
        return self._change("disk.test", {"name": name})

    def release(
        self,
        *,
        name: str | None = None,
        device: str | None = None,
        node: str | None = None,
        force: bool | None = None,
    ) -> Changed:
        return self._change("disk.release", {
            "name": name,
            "device": device,
            "node": node,
            "force": force,
        })


class GroupCalls(Family[Read, Changed]):
    def list(
        self,
        *,
        limit: int | None = None,
        after: str | None = None,
        detail: str | None = None,
        prefix: str | None = None,
        sets: bool | None = None,
        stale: bool | None = None,
    ) -> Read:
        return self._read("group.list", {
            "limit": limit,
            "after": after,
            "detail": detail,
            "prefix": prefix,
            "sets": sets,
            "stale": stale,
        })

    def get(self, name: str, *, stale: bool | None = None) -> Read:
        return self._read("group.get", {"name": name, "stale": stale})

    def create(
        self,
        name: str,
        *,
        preferred: Texts | None = None,
        properties: Mapping[str, Any] | None = None,
    ) -> Changed:
        return self._change("group.create", {
            "name": name,
            "preferred": preferred,
            "properties": properties,
        })

    def propose(
        self,
        service: str,
        *,
        node: str | None = None,
        group: str | None = None,
        data: str | None = None,
        address: str | None = None,
        directories: Texts | None = None,
        file: str | None = None,
        services: Texts | None = None,
        without: Texts | None = None,
        watch_ms: int | None = None,
        stale: bool | None = None,
    ) -> Read:
        return self._read("group.propose", {
            "service": service,
            "node": node,
            "group": group,
            "data": data,
            "address": address,
            "directories": directories,
            "file": file,
            "services": services,
            "without": without,
            "watch_ms": watch_ms,
            "stale": stale,
        })

    def visit(self, name: str, *, stale: bool | None = None) -> Read:
        return self._read("group.visit", {"name": name, "stale": stale})

    def delete(
        self,
        name: str,
        *,
        expect: int | None = None,
        risk_running_twice: bool | None = None,
    ) -> Changed:
        return self._change("group.delete", {
            "name": name,
            "expect": expect,
            "risk_running_twice": risk_running_twice,
        })

    def online(
        self,
        name: str,
        *,
        node: str | None = None,
        flags: int | None = None,
        instructions: Instructions | None = None,
        risk_running_twice: bool | None = None,
    ) -> Changed:
        return self._change("group.online", {
            "name": name,
            "node": node,
            "flags": flags,
            "instructions": instructions,
            "risk_running_twice": risk_running_twice,
        })

    def offline(
        self,
        name: str,
        *,
        flags: int | None = None,
        instructions: Instructions | None = None,
    ) -> Changed:
        return self._change("group.offline", {
            "name": name,
            "flags": flags,
            "instructions": instructions,
        })

    def move(
        self,
        name: str,
        *,
        node: str | None = None,
        flags: int | None = None,
        instructions: Instructions | None = None,
        risk_running_twice: bool | None = None,
    ) -> Changed:
        return self._change("group.move", {
            "name": name,
            "node": node,
            "flags": flags,
            "instructions": instructions,
            "risk_running_twice": risk_running_twice,
        })

    def set(
        self,
        name: str,
        *,
        properties: Mapping[str, Any] | None = None,
        preferred: Texts | None = None,
        persistent: bool | None = None,
        expect: int | None = None,
        risk_running_twice: bool | None = None,
        ignore_locked: bool | None = None,
    ) -> Changed:
        return self._change("group.set", {
            "name": name,
            "properties": properties,
            "preferred": preferred,
            "persistent": persistent,
            "expect": expect,
            "risk_running_twice": risk_running_twice,
            "ignore_locked": ignore_locked,
        })

    def cancel(self, name: str) -> Changed:
        return self._change("group.cancel", {"name": name})

    def depend(
        self,
        name: str,
        on: str,
        *,
        kind: str | None = None,
        expect: int | None = None,
    ) -> Changed:
        return self._change("group.depend", {
            "name": name,
            "on": on,
            "kind": kind,
            "expect": expect,
        })

    def undepend(self, name: str, on: str, *, expect: int | None = None) -> Changed:
        return self._change("group.undepend", {"name": name, "on": on, "expect": expect})

    def rename(
        self,
        name: str,
        new_name: str,
        *,
        expect: int | None = None,
        risk_running_twice: bool | None = None,
    ) -> Changed:
        return self._change("group.rename", {
            "name": name,
            "new_name": new_name,
            "expect": expect,
            "risk_running_twice": risk_running_twice,
        })


class ResourceCalls(Family[Read, Changed]):
    def list(
        self,
        *,
        group: str | None = None,
        limit: int | None = None,
        after: str | None = None,
        detail: str | None = None,
        prefix: str | None = None,
        sets: bool | None = None,
        stale: bool | None = None,
    ) -> Read:
        return self._read("resource.list", {
            "group": group,
            "limit": limit,
            "after": after,
            "detail": detail,
            "prefix": prefix,
            "sets": sets,
            "stale": stale,
        })

    def get(self, name: str, *, stale: bool | None = None) -> Read:
        return self._read("resource.get", {"name": name, "stale": stale})

    def predict_guard(
        self,
        name: str,
        *,
        group: str | None = None,
        type: str | None = None,
        properties: Mapping[str, Any] | None = None,
        providers: Sequence[Any] | None = None,
        stale: bool | None = None,
    ) -> Read:
        return self._read("resource.predict_guard", {
            "name": name,
            "group": group,
            "type": type,
            "properties": properties,
            "providers": providers,
            "stale": stale,
        })

    def rehearse_take_over(
        self,
        name: str,
        *,
        type: str | None = None,
        properties: Mapping[str, Any] | None = None,
        nodes: Sequence[Any] | None = None,
        stale: bool | None = None,
    ) -> Read:
        return self._read("resource.rehearse_take_over", {
            "name": name,
            "type": type,
            "properties": properties,
            "nodes": nodes,
            "stale": stale,
        })

    def logs(
        self,
        name: str,
        *,
        lines: int | None = None,
        node: str | None = None,
        after: int | None = None,
        after_node: str | None = None,
        stale: bool | None = None,
    ) -> Read:
        return self._read("resource.logs", {
            "name": name,
            "lines": lines,
            "node": node,
            "after": after,
            "after_node": after_node,
            "stale": stale,
        })

    def control(self, name: str, code: int, *, data: bytes | None = None) -> Changed:
        return self._change("resource.control", {"name": name, "code": code, "data": data})

    def create(
        self,
        name: str,
        group: str,
        type: str,
        *,
        properties: Mapping[str, Any] | None = None,
        expect: int | None = None,
        risk_running_twice: bool | None = None,
    ) -> Changed:
        return self._change("resource.create", {
            "name": name,
            "group": group,
            "type": type,
            "properties": properties,
            "expect": expect,
            "risk_running_twice": risk_running_twice,
        })

    def delete(
        self,
        name: str,
        *,
        expect: int | None = None,
        risk_running_twice: bool | None = None,
        ignore_locked: bool | None = None,
        discard_state: bool | None = None,
    ) -> Changed:
        return self._change("resource.delete", {
            "name": name,
            "expect": expect,
            "risk_running_twice": risk_running_twice,
            "ignore_locked": ignore_locked,
            "discard_state": discard_state,
        })

    def online(
        self,
        name: str,
        *,
        flags: int | None = None,
        instructions: Instructions | None = None,
        risk_running_twice: bool | None = None,
    ) -> Changed:
        return self._change("resource.online", {
            "name": name,
            "flags": flags,
            "instructions": instructions,
            "risk_running_twice": risk_running_twice,
        })

    def offline(
        self,
        name: str,
        *,
        flags: int | None = None,
        instructions: Instructions | None = None,
    ) -> Changed:
        return self._change("resource.offline", {
            "name": name,
            "flags": flags,
            "instructions": instructions,
        })

    def restart(
        self,
        name: str,
        *,
        flags: int | None = None,
        instructions: Instructions | None = None,
        risk_running_twice: bool | None = None,
    ) -> Changed:
        return self._change("resource.restart", {
            "name": name,
            "flags": flags,
            "instructions": instructions,
            "risk_running_twice": risk_running_twice,
        })

    def fail(self, name: str) -> Changed:
        return self._change("resource.fail", {"name": name})

    def run(self, name: str) -> Changed:
        return self._change("resource.run", {"name": name})

    def depend(self, name: str, on: str, *, expect: int | None = None) -> Changed:
        return self._change("resource.depend", {"name": name, "on": on, "expect": expect})

    def undepend(self, name: str, on: str, *, expect: int | None = None) -> Changed:
        return self._change("resource.undepend", {"name": name, "on": on, "expect": expect})

    def dependencies(
        self,
        name: str,
        *,
        expression: str | None = None,
        expect: int | None = None,
    ) -> Changed:
        return self._change("resource.dependencies", {
            "name": name,
            "expression": expression,
            "expect": expect,
        })

    def move(
        self,
        name: str,
        group: str,
        *,
        expect: int | None = None,
        risk_running_twice: bool | None = None,
        ignore_locked: bool | None = None,
    ) -> Changed:
        return self._change("resource.move", {
            "name": name,
            "group": group,
            "expect": expect,
            "risk_running_twice": risk_running_twice,
            "ignore_locked": ignore_locked,
        })

    def maintenance(self, name: str, on: bool) -> Changed:
        return self._change("resource.maintenance", {"name": name, "on": on})

    def lock(
        self,
        name: str,
        for_ms: int,
        *,
        reason: str | None = None,
        lock: int | None = None,
        keep: str | None = None,
        needs_unlock: bool | None = None,
    ) -> Changed:
        return self._change("resource.lock", {
            "name": name,
            "reason": reason,
            "for_ms": for_ms,
            "lock": lock,
            "keep": keep,
            "needs_unlock": needs_unlock,
        })

    def unlock(self, name: str, *, lock: int | None = None, failed: bool | None = None) -> Changed:
        return self._change("resource.unlock", {"name": name, "lock": lock, "failed": failed})

    def set(
        self,
        name: str,
        *,
        properties: Mapping[str, Any] | None = None,
        possible: Texts | None = None,
        persistent: bool | None = None,
        expect: int | None = None,
        risk_running_twice: bool | None = None,
    ) -> Changed:
        return self._change("resource.set", {
            "name": name,
            "properties": properties,
            "possible": possible,
            "persistent": persistent,
            "expect": expect,
            "risk_running_twice": risk_running_twice,
        })

    def add_owner(self, name: str, node: str, *, expect: int | None = None) -> Changed:
        return self._change("resource.add_owner", {"name": name, "node": node, "expect": expect})

    def remove_owner(self, name: str, node: str, *, expect: int | None = None) -> Changed:
        return self._change("resource.remove_owner", {"name": name, "node": node, "expect": expect})

    def rename(
        self,
        name: str,
        new_name: str,
        *,
        expect: int | None = None,
        risk_running_twice: bool | None = None,
    ) -> Changed:
        return self._change("resource.rename", {
            "name": name,
            "new_name": new_name,
            "expect": expect,
            "risk_running_twice": risk_running_twice,
        })


class GuestCalls(Family[Read, Changed]):
    def list(self, *, stale: bool | None = None) -> Read:
        return self._read("guest.list", {"stale": stale})

    def get(self, name: str, *, version: int | None = None, stale: bool | None = None) -> Read:
        return self._read("guest.get", {"name": name, "version": version, "stale": stale})

    def define(
        self,
        name: str,
        xml: str,
        *,
        base: int | None = None,
        force: bool | None = None,
        check_only: bool | None = None,
    ) -> Changed:
        return self._change("guest.define", {
            "name": name,
            "xml": xml,
            "base": base,
            "force": force,
            "check_only": check_only,
        })

    def adopt(self, name: str, *, node: str | None = None, force: bool | None = None) -> Changed:
        return self._change("guest.adopt", {"name": name, "node": node, "force": force})

    def release(self, name: str) -> Changed:
        return self._change("guest.release", {"name": name})

    def local(self, resource: int, *, known: int | None = None, stale: bool | None = None) -> Read:
        return self._read("guest.local", {"resource": resource, "known": known, "stale": stale})

    def claim(
        self,
        resource: int,
        *,
        force: bool | None = None,
        give_up: bool | None = None,
        files: int | None = None,
        storage: str | None = None,
    ) -> Changed:
        return self._change("guest.claim", {
            "resource": resource,
            "force": force,
            "give_up": give_up,
            "files": files,
            "storage": storage,
        })

    def hand_in(self, resource: int, base: int, xml: str) -> Changed:
        return self._change("guest.hand_in", {"resource": resource, "base": base, "xml": xml})

    def tunnel(
        self,
        resource: int,
        node: str,
        *,
        guest: str | None = None,
        user: int | None = None,
        stale: bool | None = None,
    ) -> Read:
        return self._read("guest.tunnel", {
            "resource": resource,
            "node": node,
            "guest": guest,
            "user": user,
            "stale": stale,
        })


class OperationCalls(Family[Read, Changed]):
    def list(self, *, stale: bool | None = None) -> Read:
        return self._read("operation.list", {"stale": stale})

    def get(self, id: int, *, ended: bool | None = None, stale: bool | None = None) -> Read:
        return self._read("operation.get", {"id": id, "ended": ended, "stale": stale})


class TypeCalls(Family[Read, Changed]):
    def list(self, *, stale: bool | None = None) -> Read:
        return self._read("type.list", {"stale": stale})

    def get(self, name: str, *, stale: bool | None = None) -> Read:
        return self._read("type.get", {"name": name, "stale": stale})


class NetworkCalls(Family[Read, Changed]):
    def list(self, *, stale: bool | None = None) -> Read:
        return self._read("network.list", {"stale": stale})

    def get(self, name: str, *, stale: bool | None = None) -> Read:
        return self._read("network.get", {"name": name, "stale": stale})

    def set(
        self,
        name: str,
        *,
        properties: Mapping[str, Any] | None = None,
        expect: int | None = None,
    ) -> Changed:
        return self._change("network.set", {
            "name": name,
            "properties": properties,
            "expect": expect,
        })

    def rename(self, name: str, new_name: str, *, expect: int | None = None) -> Changed:
        return self._change("network.rename", {
            "name": name,
            "new_name": new_name,
            "expect": expect,
        })


class InterfaceCalls(Family[Read, Changed]):
    def get(self, name: str, *, stale: bool | None = None) -> Read:
        return self._read("interface.get", {"name": name, "stale": stale})


class AttributeCalls(Family[Read, Changed]):
    def list(
        self,
        *,
        node: str | None = None,
        name: str | None = None,
        stale: bool | None = None,
    ) -> Read:
        return self._read("attribute.list", {"node": node, "name": name, "stale": stale})

    def view(
        self,
        *,
        resources: bool | None = None,
        copy: str | None = None,
        stale: bool | None = None,
    ) -> Read:
        return self._read("attribute.view", {"resources": resources, "copy": copy, "stale": stale})

    def set(
        self,
        name: str,
        value: str,
        *,
        node: str | None = None,
        lifetime: str | None = None,
        writer: str | None = None,
        incarnation: int | None = None,
        if_value: str | None = None,
    ) -> Changed:
        return self._change("attribute.set", {
            "name": name,
            "value": value,
            "node": node,
            "lifetime": lifetime,
            "writer": writer,
            "incarnation": incarnation,
            "if_value": if_value,
        })

    def delete(
        self,
        name: str,
        *,
        node: str | None = None,
        lifetime: str | None = None,
        writer: str | None = None,
        incarnation: int | None = None,
        if_value: str | None = None,
    ) -> Changed:
        return self._change("attribute.delete", {
            "name": name,
            "node": node,
            "lifetime": lifetime,
            "writer": writer,
            "incarnation": incarnation,
            "if_value": if_value,
        })


class RegistryCalls(Family[Read, Changed]):
    def get(self, key: str, *, data: bool | None = None, stale: bool | None = None) -> Read:
        return self._read("registry.get", {"key": key, "data": data, "stale": stale})

    def read(self, reads: Sequence[Any], *, stale: bool | None = None) -> Read:
        return self._read("registry.read", {"reads": reads, "stale": stale})

    def write(self, steps: Sequence[Any]) -> Changed:
        return self._change("registry.write", {"steps": steps})


class EventsCalls(Family[Read, Changed]):
    def list(
        self,
        *,
        since: int | None = None,
        limit: int | None = None,
        candidates: bool | None = None,
        before: int | None = None,
        stale: bool | None = None,
    ) -> Read:
        return self._read("events.list", {
            "since": since,
            "limit": limit,
            "candidates": candidates,
            "before": before,
            "stale": stale,
        })


class StoriesCalls(Family[Read, Changed]):
    def list(
        self,
        *,
        before: int | None = None,
        limit: int | None = None,
        stale: bool | None = None,
    ) -> Read:
        return self._read("stories.list", {"before": before, "limit": limit, "stale": stale})

    def get(self, id: int, *, stale: bool | None = None) -> Read:
        return self._read("stories.get", {"id": id, "stale": stale})


class WhyCalls(Family[Read, Changed]):
    def get(self, name: str, *, kind: str | None = None, stale: bool | None = None) -> Read:
        return self._read("why.get", {"name": name, "kind": kind, "stale": stale})


class HistoryCalls(Family[Read, Changed]):
    def get(
        self,
        *,
        index: int | None = None,
        time_ms: int | None = None,
        detail: str | None = None,
        stale: bool | None = None,
    ) -> Read:
        return self._read("history.get", {
            "index": index,
            "time_ms": time_ms,
            "detail": detail,
            "stale": stale,
        })


class WhatifCalls(Family[Read, Changed]):
    def run(
        self,
        steps: Sequence[Any],
        *,
        horizon_ms: int | None = None,
        stale: bool | None = None,
    ) -> Read:
        return self._read("whatif.run", {"steps": steps, "horizon_ms": horizon_ms, "stale": stale})


class InvitationCalls(Family[Read, Changed]):
    def create(
        self,
        name: str,
        role: str,
        id: str,
        guest_digest: bytes,
        member_key: bytes,
        *,
        valid_s: int | None = None,
        groups: Texts | None = None,
    ) -> Changed:
        return self._change("invitation.create", {
            "name": name,
            "role": role,
            "id": id,
            "guest_digest": guest_digest,
            "member_key": member_key,
            "valid_s": valid_s,
            "groups": groups,
        })

    def list(self, *, stale: bool | None = None) -> Read:
        return self._read("invitation.list", {"stale": stale})

    def revoke(self, id: str) -> Changed:
        return self._change("invitation.revoke", {"id": id})


class UserCalls(Family[Read, Changed]):
    def join(self, *, invitation: bytes | None = None, proof: bytes | None = None) -> Changed:
        return self._change("user.join", {"invitation": invitation, "proof": proof})


class ClusterCalls(Family[Read, Changed]):
    def status(self, *, stale: bool | None = None) -> Read:
        return self._read("cluster.status", {"stale": stale})

    def attention(self, *, stale: bool | None = None) -> Read:
        return self._read("cluster.attention", {"stale": stale})

    def risk(self, *, stale: bool | None = None) -> Read:
        return self._read("cluster.risk", {"stale": stale})

    def readiness(self, *, name: str | None = None, stale: bool | None = None) -> Read:
        return self._read("cluster.readiness", {"name": name, "stale": stale})

    def validate(self, *, stale: bool | None = None) -> Read:
        return self._read("cluster.validate", {"stale": stale})

    def probe(self, *, stale: bool | None = None) -> Read:
        return self._read("cluster.probe", {"stale": stale})

    def overview(self, *, known: str | None = None, stale: bool | None = None) -> Read:
        return self._read("cluster.overview", {"known": known, "stale": stale})

    def time(self, *, stale: bool | None = None) -> Read:
        return self._read("cluster.time", {"stale": stale})

    def get(self, *, stale: bool | None = None) -> Read:
        return self._read("cluster.get", {"stale": stale})

    def set(
        self,
        *,
        properties: Mapping[str, Any] | None = None,
        expect: int | None = None,
    ) -> Changed:
        return self._change("cluster.set", {"properties": properties, "expect": expect})

    def maintenance(self, on: bool) -> Changed:
        return self._change("cluster.maintenance", {"on": on})

    def management(self, mode: str) -> Changed:
        return self._change("cluster.management", {"mode": mode})

    def update_level(self, *, level: int | None = None) -> Changed:
        return self._change("cluster.update_level", {"level": level})

    def set_witness(
        self,
        kind: str,
        *,
        location: str | None = None,
        key: str | None = None,
        region: str | None = None,
        replace: bool | None = None,
        force: bool | None = None,
        check_only: bool | None = None,
    ) -> Changed:
        return self._change("cluster.set_witness", {
            "kind": kind,
            "location": location,
            "key": key,
            "region": region,
            "replace": replace,
            "force": force,
            "check_only": check_only,
        })

    def survey(self, *, stale: bool | None = None) -> Read:
        return self._read("cluster.survey", {"stale": stale})

    def recover(
        self,
        name: str,
        epoch: int,
        last_term: int,
        last_index: int,
        *,
        force: bool | None = None,
    ) -> Changed:
        return self._change("cluster.recover", {
            "name": name,
            "epoch": epoch,
            "last_term": last_term,
            "last_index": last_index,
            "force": force,
        })

    def digest(self, *, stale: bool | None = None) -> Read:
        return self._read("cluster.digest", {"stale": stale})

    def secure(self, *, check: bool | None = None, off: bool | None = None) -> Changed:
        return self._change("cluster.secure", {"check": check, "off": off})

    @property
    def identity(self) -> IdentityCalls[Read, Changed]:
        return IdentityCalls(self._read, self._change)

    @property
    def access(self) -> AccessCalls[Read, Changed]:
        return AccessCalls(self._read, self._change)

    @property
    def token(self) -> TokenCalls[Read, Changed]:
        return TokenCalls(self._read, self._change)

    @property
    def node(self) -> NodeCalls[Read, Changed]:
        return NodeCalls(self._read, self._change)

    @property
    def fence(self) -> FenceCalls[Read, Changed]:
        return FenceCalls(self._read, self._change)

    @property
    def witness(self) -> WitnessCalls[Read, Changed]:
        return WitnessCalls(self._read, self._change)

    @property
    def disk(self) -> DiskCalls[Read, Changed]:
        return DiskCalls(self._read, self._change)

    @property
    def group(self) -> GroupCalls[Read, Changed]:
        return GroupCalls(self._read, self._change)

    @property
    def resource(self) -> ResourceCalls[Read, Changed]:
        return ResourceCalls(self._read, self._change)

    @property
    def guest(self) -> GuestCalls[Read, Changed]:
        return GuestCalls(self._read, self._change)

    @property
    def operation(self) -> OperationCalls[Read, Changed]:
        return OperationCalls(self._read, self._change)

    @property
    def type(self) -> TypeCalls[Read, Changed]:
        return TypeCalls(self._read, self._change)

    @property
    def network(self) -> NetworkCalls[Read, Changed]:
        return NetworkCalls(self._read, self._change)

    @property
    def interface(self) -> InterfaceCalls[Read, Changed]:
        return InterfaceCalls(self._read, self._change)

    @property
    def attribute(self) -> AttributeCalls[Read, Changed]:
        return AttributeCalls(self._read, self._change)

    @property
    def registry(self) -> RegistryCalls[Read, Changed]:
        return RegistryCalls(self._read, self._change)

    @property
    def events(self) -> EventsCalls[Read, Changed]:
        return EventsCalls(self._read, self._change)

    @property
    def stories(self) -> StoriesCalls[Read, Changed]:
        return StoriesCalls(self._read, self._change)

    @property
    def why(self) -> WhyCalls[Read, Changed]:
        return WhyCalls(self._read, self._change)

    @property
    def history(self) -> HistoryCalls[Read, Changed]:
        return HistoryCalls(self._read, self._change)

    @property
    def whatif(self) -> WhatifCalls[Read, Changed]:
        return WhatifCalls(self._read, self._change)

    @property
    def invitation(self) -> InvitationCalls[Read, Changed]:
        return InvitationCalls(self._read, self._change)

    @property
    def user(self) -> UserCalls[Read, Changed]:
        return UserCalls(self._read, self._change)
