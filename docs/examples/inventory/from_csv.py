"""Converts machines.csv to services/csv.json. See README.md."""

from __future__ import annotations

import csv
import io
import re
import sys
from pathlib import Path

from results import Endpoint, Result, Service, lacks_final_newline, port_item
from values import Port, address_of, at, port_of, require

INPUT = "machines.csv"


def main() -> None:
    result = Result("csv")
    text = decode(Path(INPUT).read_bytes())
    delimiter = delimiter_of(text)
    header: list[str] = []
    services: dict[str, Service] = {}
    for line, raw_cells in rows_of(text, delimiter):
        cells = [cell.strip() for cell in raw_cells]
        if not any(cells if header else cells[1:]):  # a blank row, or a title
            continue
        with at(f"{INPUT}:{line}"):
            if header:
                check_shape(raw_cells, len(header), delimiter)
                add_row(services, dict(zip(header, cells + [""] * len(header))), result)
            else:
                header = header_of(cells)
    with at(INPUT):
        require(header, "it has no header with the columns name, port and address")
    for name, service in services.items():
        with at(f"{INPUT}: {name}"):
            check_every_port(service)
    with at(INPUT):
        result.save(list(services.values()), may_be_cut=lacks_final_newline(text))


def decode(data: bytes) -> str:
    is_utf16 = data[:2] in (b"\xff\xfe", b"\xfe\xff")
    return data.decode("utf-16" if is_utf16 else "utf-8-sig", "replace")


def delimiter_of(text: str) -> str:
    in_header = re.search(r'(?i)\b(?:name|port)"? *([,;\t])', text)
    return in_header[1] if in_header else ","


def rows_of(text: str, delimiter: str) -> list[tuple[int, list[str]]]:
    """Returns each row with the number of its last line."""
    lines = io.StringIO(text, newline="")
    reader = csv.reader(lines, delimiter=delimiter, skipinitialspace=True, strict=True)
    try:
        return [(reader.line_num, row) for row in reader]
    except csv.Error as error:
        sys.exit(f"{INPUT}:{reader.line_num}: a quote is misplaced or not closed ({error})")


def header_of(cells: list[str]) -> list[str]:
    header = [cell.lower() for cell in cells]
    for column in ("name", "port", "address"):
        cause = f"the header must have one column {column!r}, but is {cells!s:.80}"
        require(header.count(column) == 1, cause)
    for column in header:
        is_refused = re.fullmatch("namespace|target[ _-]?port", column)
        require(not is_refused, f"the column {column!r} is not supported")
    return header


def check_shape(raw_cells: list[str], columns: int, delimiter: str) -> None:
    has_more = any(cell.strip() for cell in raw_cells[columns:])
    require(not has_more, "the row has more cells than the header")
    spanning = [cell for cell in raw_cells if "\n" in cell or "\r" in cell]
    require(all(cell.count(delimiter) < columns - 1 for cell in spanning), "a quote spans rows")


def add_row(services: dict[str, Service], row: dict[str, str], result: Result) -> None:
    require(row["name"], "the name is blank; every row needs one")
    name = result.name_of(row["name"])
    address = address_of(row["address"], needs_dot=True)
    protocol = row.get("protocol") if "/" not in row["port"] else None
    port, target = port_of(f"{row['port']}/{protocol}" if protocol else row["port"])
    service = services.setdefault(name, Service(name=name, ports=[], endpoints=[]))
    add_port(service, port)
    add_target(service, address, port, target)


def add_port(service: Service, port: Port) -> None:
    if port_item(port) in service["ports"]:
        return
    numbers = [other["number"] for other in service["ports"]]
    require(port.number not in numbers, f"port {port.number} has another protocol above")
    service["ports"].append(port_item(port))


def add_target(service: Service, address: str, port: Port, target: int) -> None:
    """An address with two targets for one port becomes two endpoints."""
    for endpoint in service["endpoints"]:
        if endpoint["address"] != address:
            continue
        if endpoint["ports"].setdefault(port.name, target) == target:
            return
    service["endpoints"].append(Endpoint(address=address, ports={port.name: target}))


def check_every_port(service: Service) -> None:
    for endpoint in service["endpoints"]:
        for port in service["ports"]:
            cause = f"{endpoint['address']} has no row for port {port['number']}"
            require(port["name"] in endpoint["ports"], cause)


if __name__ == "__main__":
    main()
