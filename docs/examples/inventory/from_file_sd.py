"""Converts Prometheus's file_sd.json to services/file_sd.json. See README.md."""

from __future__ import annotations

import json
import re
from pathlib import Path
from typing import Any

from results import Endpoint, Result, Service
from values import InputError, address_of, at, require

INPUT = "file_sd.json"


def main() -> None:
    result = Result("file_sd")
    with at(INPUT):
        groups = read_groups()
    services: dict[str, Service] = {}
    for number, group in enumerate(groups, 1):
        with at(f"{INPUT}: entry {number}"):
            name = result.name_of(job_of(group))
            empty = Service(name=name, ports=["80/HTTP"], endpoints=[])
            endpoints = services.setdefault(name, empty)["endpoints"]
            for endpoint in map(endpoint_of, group["targets"]):
                if endpoint not in endpoints:
                    endpoints.append(endpoint)
    for name, service in services.items():
        with at(f"{INPUT}: job {name}"):
            remedy = "remove its entry to delete the service"
            require(service["endpoints"], f"it has no targets; {remedy}")
    with at(INPUT):
        result.save(list(services.values()), may_be_cut=False)


def read_groups() -> list[Any]:
    try:
        groups = json.loads(Path(INPUT).read_bytes())
    except ValueError as error:
        raise InputError(f"it is not complete JSON: {error}") from error
    if not isinstance(groups, list):
        raise InputError("it must be a list")
    return groups


def job_of(group: Any) -> str:
    has_targets = isinstance(group, dict) and isinstance(group.get("targets"), list)
    require(has_targets, "it has no list of targets")
    labels = group.get("labels")
    require(isinstance(labels, dict) and labels.get("job"), "it has no label 'job'")
    require(labels.get("__scheme__", "http") == "http", "only the __scheme__ http is supported")
    return str(labels["job"]).strip()


def endpoint_of(target: object) -> Endpoint:
    match = re.fullmatch(r"(\[.+\]|[^:]+):(\d+)", str(target).strip())
    if match is None or not 0 < int(match[2]) < 65536:
        raise InputError(f"{target!r} is not HOST:PORT or [IPv6]:PORT")
    return Endpoint(address=address_of(match[1]), ports={"http-80": int(match[2])})


if __name__ == "__main__":
    main()
