import { assertEquals } from "@std/assert";
import { parseHostPort } from "../../../lib/core/config/settings/address.ts";
import { formatHostPort } from "../../../lib/base/util/host_port.ts";

Deno.test("host and port: round-trips, with IPv6 in brackets", () => {
  for (
    const [host, text] of [
      ["sink.example", "sink.example:9901"],
      ["192.0.2.1", "192.0.2.1:9901"],
      ["2001:db8::1", "[2001:db8::1]:9901"],
    ] as const
  ) {
    assertEquals(formatHostPort(host, 9901), text);
    assertEquals(parseHostPort(text), { host, port: 9901 });
  }
});
