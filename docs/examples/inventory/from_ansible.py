"""Converts hosts.ini, or the inventory in the argument, to services/ansible.json.

See README.md.
"""

from __future__ import annotations

import ast
import difflib
import json
import os
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from results import Endpoint, Result, Service, lacks_final_newline, port_item
from values import Port, address_of, at, port_of, require

INPUT = sys.argv[1] if len(sys.argv) > 1 else "hosts.ini"
IS_YAML = INPUT.endswith((".yml", ".yaml"))
KEYS = {"pinnace_port", "ansible_host"}
COMMENT = re.compile(r"\s+[#;].*")

ANSIBLE_SETTINGS = {
    "LC_ALL": "C.UTF-8",
    "ANSIBLE_INVENTORY_ENABLED": "yaml" if IS_YAML else "ini",
    "ANSIBLE_INVENTORY_EXPORT": "false",
    "ANSIBLE_INVENTORY_UNPARSED_FAILED": "true",
    "ANSIBLE_DUPLICATE_YAML_DICT_KEY": "error",
}

Variables = dict[str, Any]
Targets = list[tuple[Port, int]]


def main() -> None:
    result = Result("ansible")
    data = Path(INPUT).read_bytes()
    with at(INPUT):
        has_bom = data.startswith((b"\xef\xbb", b"\xff", b"\xfe"))
        require(not has_bom, "save it as UTF-8 without a BOM")
        inventory = Inventory()
    services = inventory.services(result)
    with at(INPUT):
        result.save(services, may_be_cut=lacks_final_newline(data.decode(errors="replace")))


class Inventory:
    def __init__(self) -> None:
        self._groups = list_inventory("--export")
        self._own_variables: dict[str, Variables] = self._groups.pop("_meta")["hostvars"]
        self._all_variables: dict[str, Variables] = list_inventory()["_meta"]["hostvars"]
        self._published: set[tuple[str, Port]] = set()

    def services(self, result: Result) -> list[Service]:
        # A mistake in a child's ports must name that group, so all are read first.
        ports_by_group = {group: self._ports_of(group) for group in self._groups}
        services = [
            self._service_of(group, ports, result)
            for group, ports in ports_by_group.items()
            if ports
        ]
        for host, variables in self._own_variables.items():
            with at(f"{INPUT}: host {host}"):
                for port, _ in targets_in(variables):
                    cause = f"none of its groups has port {port.name}"
                    require((host, port) in self._published, cause)
        return services

    def _ports_of(self, group: str) -> list[Port]:
        with at(f"{INPUT}: group {group}"):
            return [port for port, _ in targets_in(self._groups[group].get("vars", {}))]

    def _service_of(self, group: str, ports: list[Port], result: Result) -> Service:
        with at(f"{INPUT}: group {group}"):
            require(group not in ("all", "ungrouped"), "set pinnace_port on a group of your own")
            require(len({port.number for port in ports}) == len(ports), "a port is listed twice")
            hosts: dict[str, Targets] = {}
            for host, targets in self._members(group, []):
                hosts.setdefault(host, []).extend(targets)
            require(hosts, "it has no hosts; remove its pinnace_port to delete the service")
            name = result.name_of(group)
        endpoints = [self._endpoint_of(group, ports, host, hosts[host]) for host in hosts]
        return Service(name=name, ports=[port_item(port) for port in ports], endpoints=endpoints)

    def _members(self, group: str, inherited: Targets) -> Iterator[tuple[str, Targets]]:
        """Yields each host with the ports of the groups on the way to it."""
        content = self._groups.get(group, {})
        targets = inherited + targets_in(content.get("vars", {}))
        for host in content.get("hosts", []):
            yield host, targets
        for child in content.get("children", []):
            yield from self._members(child, targets)

    def _endpoint_of(
        self, group: str, ports: list[Port], host: str, inherited: Targets
    ) -> Endpoint:
        with at(f"{INPUT}: group {group}: host {host}"):
            targets = inherited + targets_in(self._own_variables.get(host, {}))
            variables = self._all_variables.get(host, {})
            written = variables.get("ansible_ssh_host", variables.get("ansible_host", host))
            text = literal(without_comment(written))
            is_group = text != group and text in self._groups
            require(not is_group, f"it is a group; list it under [{group}:children]")
            address = address_of(text)
            by_name = {port.name: target_of(port, targets, variables) for port in ports}
        self._published.update((host, port) for port in ports)
        return Endpoint(address=address, ports=by_name)


def list_inventory(*options: str) -> dict[str, Any]:
    command = ["ansible-inventory", "--inventory", INPUT, "--list", *options]
    environment = {**os.environ, **ANSIBLE_SETTINGS}
    done = subprocess.run(command, capture_output=True, check=False, env=environment)
    warnings = done.stderr.decode(errors="replace")
    require(done.returncode == 0 and "Skipping" not in warnings, warnings.strip())
    if not options:  # both calls give the same warnings
        sys.stderr.write(warnings)
    listed: dict[str, Any] = json.loads(done.stdout)
    return listed


def targets_in(variables: Variables) -> Targets:
    for key in variables.keys() - KEYS:
        require(" " not in key, f"{key!r} stands under :vars; move the host to its group")
        meant = difflib.get_close_matches(key.lower(), KEYS, cutoff=0.9)
        require(not meant, f"{key} is not read; did you mean {''.join(meant)}?")
    value = without_comment(variables.get("pinnace_port", []))
    values = value if isinstance(value, list) else literal(value).split(",")
    return [port_of(literal(one), needs_protocol=True) for one in values]


def target_of(port: Port, targets: Targets, variables: Variables) -> int:
    rivals = [one for one, _ in targets if one.number == port.number and one != port]
    require(not rivals, f"port {port.number} has two protocols")
    numbers = {number for one, number in targets if one == port}
    if len(numbers) > 1:  # take the one that Ansible gives this host
        numbers &= {number for one, number in targets_in(variables) if one == port}
    require(len(numbers) == 1, f"its groups disagree on port {port.number}; set it on the host")
    return numbers.pop()


def without_comment(value: object) -> object:
    """Under `:vars`, Ansible takes a comment as a part of the value, and then keeps its quotes."""
    if IS_YAML or not isinstance(value, str) or not COMMENT.search(value):
        return value
    text = COMMENT.sub("", value)
    return ast.literal_eval(text) if is_python_literal(text) else text


def is_python_literal(text: str) -> bool:
    try:
        ast.literal_eval(text)
    except (ValueError, SyntaxError):
        return False
    return True


def literal(value: object) -> str:
    require("{{" not in str(value), f"templates such as {value!r} are not expanded")
    return str(value)


if __name__ == "__main__":
    main()
