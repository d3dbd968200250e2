"""Checks the addresses and ports of an inventory, and says where a mistake is."""

from __future__ import annotations

import ipaddress
import re
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from typing import NamedTuple

LABEL = r"[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?"
DNS_NAME = re.compile(rf"(?!\d+\.\d+\.)(?:{LABEL}\.)*(?=[a-z]){LABEL}\.?")
FULL_DNS_NAME = re.compile(rf"(?!\d+\.\d+\.)(?:{LABEL}\.)+[a-z]{LABEL}\.?")
PROTOCOLS = "http|https|http2|grpc|grpc-web|tls|tcp|udp|mongo|mysql|redis"
PORT = re.compile(rf"(\d+)(?::(\d+))?(?:/({PROTOCOLS}))?")


class InputError(Exception):
    """A mistake in the inventory. The `at` around it adds the place."""


class Port(NamedTuple):
    number: int
    protocol: str

    @property
    def name(self) -> str:
        return f"{self.protocol}-{self.number}"


@contextmanager
def at(place: str) -> Iterator[None]:
    """Exits with 1 if its block finds a mistake."""
    try:
        yield
    except InputError as error:
        sys.exit(f"{place}: {error}")


def require(condition: object, cause: str) -> None:
    if not condition:
        raise InputError(cause)


def address_of(text: str, *, needs_dot: bool = False) -> str:
    """With `needs_dot`, a note such as TBD is not taken for a DNS name."""
    try:
        return str(ipaddress.ip_address(text.strip("[]")))
    except ValueError:
        name = text.lower()
    if needs_dot:
        require(FULL_DNS_NAME.fullmatch(name), f"{text!r} is not an IP address or full DNS name")
    else:
        require(DNS_NAME.fullmatch(name), f"{text!r} is not an IP address or a DNS name")
    require(name != "localhost", "localhost names no machine; write its address")
    return name


def port_of(text: str, *, needs_protocol: bool = False) -> tuple[Port, int]:
    """Returns the port and its target port. The default protocol is TCP."""
    match = PORT.fullmatch(text.strip().lower())
    if needs_protocol and not (match and match[3]):
        example = f"such as 80:8080/HTTP ({PROTOCOLS})"
        raise InputError(f"{text!r} is not a port with a protocol, {example}")
    if match is None:
        raise InputError(f"{text!r} is not a port such as 80:8080/HTTP (protocols: {PROTOCOLS})")
    number = int(match[1])
    target = int(match[2] or match[1])
    require(0 < number < 65536 and 0 < target < 65536, f"{text} is not from 1 to 65535")
    return Port(number, match[3] or "tcp"), target
