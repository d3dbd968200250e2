import { assertEquals } from "@std/assert";
import { logPorts } from "../../../../lib/app/daemon/telemetry/port_log.ts";
import { Log } from "../../../../lib/base/log/log.ts";

/** Returns a log that records its lines without timestamps. */
function setup() {
  const lines: string[] = [];
  const sink = (line: string) => void lines.push(line.replace(/^\S+ /, "").trimEnd());
  return { log: new Log({ level: "info", format: "text", sink }), lines };
}

Deno.test("port log: logs a TLS file problem with its hint, and its recovery", () => {
  const { log, lines } = setup();
  const { tlsProblem } = logPorts(log, "listen");
  tlsProblem("[::]:15012", undefined);
  tlsProblem("[::]:15012", { severity: "warning", message: "it ends soon", hint: "renew it" });
  tlsProblem("[::]:15012", undefined);
  tlsProblem("[::]:15012", undefined);
  assertEquals(lines, [
    'WARN  tls  it ends soon  use="listen [::]:15012" hint="renew it"',
    'INFO  tls  TLS files are valid again  use="listen [::]:15012"',
  ]);
});

Deno.test("port log: logs reloaded TLS files with subject and expiry", () => {
  const { log, lines } = setup();
  const notAfter = Date.parse("2030-01-02T03:04:05Z");
  logPorts(log, "receive").rotated("[::]:9901", { subject: "hub.example", notBefore: 0, notAfter });
  assertEquals(lines, [
    'INFO  tls  reloaded TLS files  use="receive [::]:9901" subject=hub.example ' +
    "notAfter=2030-01-02T03:04:05.000Z",
  ]);
});

Deno.test("port log: warns about an insecure port with its address and setting", () => {
  const { log, lines } = setup();
  const { exposed } = logPorts(log, "receive");
  exposed("0.0.0.0:9901", "plaintext");
  exposed("0.0.0.0:9901", "unproven");
  assertEquals(lines, [
    "WARN  listener  plaintext on a non-loopback address (insecure: true); traffic can be read " +
    "and modified  receive=0.0.0.0:9901",
    "WARN  listener  source authentication is disabled (insecure: true); any source can claim any " +
    "name  receive=0.0.0.0:9901",
  ]);
});

Deno.test("port log: logs a dead port as an error, and its recovery", () => {
  const { log, lines } = setup();
  const { dead, revived } = logPorts(log, "listen");
  dead("[::]:15012");
  revived("[::]:15012");
  assertEquals(lines, [
    'ERROR listener  port is not accepting connections; reopening it  listen="[::]:15012"',
    'INFO  listener  port is accepting connections again  listen="[::]:15012"',
  ]);
});

Deno.test("port log: logs why a port is waiting for TLS files, and when it opens", () => {
  const { log, lines } = setup();
  const { waiting, opened } = logPorts(log, "receive");
  waiting("[::]:9901", "the key is not that of the certificate");
  opened("[::]:9901");
  assertEquals(lines, [
    'ERROR listener  cannot open port; retrying  receive="[::]:9901" reason="the key is not that of the certificate"',
    'INFO  listener  port opened  receive="[::]:9901"',
  ]);
});
