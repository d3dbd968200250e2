"""Replaces a script's file in services/, unless that looks like an accidental loss."""

from __future__ import annotations

import fcntl
import json
import os
import re
import signal
import sys
from pathlib import Path
from typing import Any, TypedDict

from values import LABEL, Port, require

FOLDER = "services/"
SCRIPTS = ("ansible", "csv", "file_sd")
LOCK_SECONDS = 60


class Endpoint(TypedDict):
    address: str
    ports: dict[str, int]


class Service(TypedDict):
    name: str
    ports: list[Any]
    endpoints: list[Endpoint]


def port_item(port: Port) -> dict[str, object]:
    return {"name": port.name, "number": port.number, "protocol": port.protocol}


class Result:
    """Create it before reading the input. It holds the folder's lock until the script ends."""

    def __init__(self, script: str) -> None:
        sys.tracebacklimit = 0  # a missing file or folder is named in one line
        lock_folder()
        self._path = path_of(script)
        paths = [path_of(one) for one in SCRIPTS]
        saved = {path: services_in(path) for path in paths if path.exists()}
        self._last = saved.pop(self._path, [])
        self._owners = {one["name"]: path for path in saved for one in saved[path]}
        self._spellings: dict[str, str] = {}

    def name_of(self, text: str) -> str:
        """Returns the name of a service, which no other script or spelling may have."""
        name = re.sub("[_ ./]+", "-", text.lower())
        require(re.fullmatch(LABEL, name), f"{text!r} cannot be the name of a service")
        owner = self._owners.get(name)
        require(owner is None, f"{owner} already has a service {name}")
        first = self._spellings.setdefault(name, text)
        require(first == text, f"{text} and {first} both give {name}")
        return name

    def save(self, services: list[Service], *, may_be_cut: bool) -> None:
        before = endpoints_of(self._last)
        after = endpoints_of(services)
        if os.environ.get("ALLOW_LOSS") != "1":
            require(after, "it lists no services")
            left = f"only {len(after)} of {len(before)} endpoints are left"
            require(len(after) >= len(before) / 2, left)
            cut = "it may be cut off; if not, end it with a newline"
            require(not may_be_cut or before <= after, cut)
        draft = self._path.with_suffix(".new")
        draft.write_text(json.dumps({"services": services}, indent=2) + "\n")
        draft.chmod(0o644)
        draft.replace(self._path)
        for endpoint in sorted(before - after):
            print("Removed or changed:", endpoint)


def lacks_final_newline(text: str) -> bool:
    return not text.endswith(("\n", "\r"))


def lock_folder() -> None:
    signal.signal(signal.SIGALRM, lambda *_: sys.exit(f"{FOLDER}: another run still has the lock"))
    signal.alarm(LOCK_SECONDS)
    fcntl.flock(os.open(FOLDER, os.O_RDONLY), fcntl.LOCK_EX)
    signal.alarm(0)


def path_of(script: str) -> Path:
    return Path(FOLDER, f"{script}.json")


def services_in(path: Path) -> list[Service]:
    try:
        services: list[Service] = json.loads(path.read_bytes())["services"]
    except (ValueError, KeyError, TypeError):
        sys.exit(f"{path}: it is damaged; delete it, and run its script again")
    return services


def endpoints_of(services: list[Service]) -> set[str]:
    return {
        f"{service['name']} {json.dumps(endpoint, sort_keys=True)}"
        for service in services
        for endpoint in service["endpoints"]
    }
