import { assertEquals } from "@std/assert";
import { hints, malformed, normalise, wrong } from "../testdata/settings_input.ts";

Deno.test("listen: normalises TLS folders, TLS files and allow lists", () => {
  const { listen } = normalise(`
listen:
  - { address: "0.0.0.0:1", tls: tls/server }
  - { address: "0.0.0.0:2", tls: { cert: a.crt, key: a.key } }
  - address: "0.0.0.0:3"
    tls: { cert: a.crt, key: a.key, ca: "\${CA}" }
    allow: ["spiffe://example.org/ns/*/sa/istiod", "*.example.org"]
`);
  assertEquals(listen, [
    {
      address: "0.0.0.0:1",
      tls: { kind: "folder", folder: "tls/server" },
      allow: [],
      insecure: false,
    },
    {
      address: "0.0.0.0:2",
      tls: { kind: "files", cert: "a.crt", key: "a.key" },
      allow: [],
      insecure: false,
    },
    {
      address: "0.0.0.0:3",
      tls: { kind: "files", cert: "a.crt", key: "a.key", ca: "${CA}" },
      allow: ["spiffe://example.org/ns/*/sa/istiod", "*.example.org"],
      insecure: false,
    },
  ]);
});

Deno.test("listen: allows plaintext on loopback", () => {
  for (const host of ["localhost", "127.0.0.1", "127.8.7.6", "[::1]", "[::ffff:127.0.0.1]"]) {
    assertEquals(wrong(`listen: ["${host}:1"]`), [], host);
  }
});

Deno.test("listen: plaintext beyond loopback requires insecure", () => {
  const message =
    "is not a loopback address, so plaintext traffic can be read or modified in transit";
  for (const host of ["0.0.0.0", "[::]", "10.0.0.1", "pinnace.example", "127.1", "localhost.x"]) {
    assertEquals(wrong(`listen: ["${host}:1"]`), [`error listen.0: ${host}:1 ${message}`]);
    assertEquals(wrong(`listen: [{ address: "${host}:1" }]`), [
      `error listen.0.address: ${host}:1 ${message}`,
    ]);
    assertEquals(wrong(`listen: [{ address: "${host}:1", insecure: true }]`), []);
    assertEquals(wrong(`listen: [{ address: "${host}:1", tls: server }]`), []);
  }
  assertEquals(hints('listen: ["0.0.0.0:1"]'), [
    'set `tls`, or allow plaintext with { address: "0.0.0.0:1", insecure: true }',
  ]);
});

Deno.test("listen: expands variables before the loopback check", () => {
  const yaml = 'listen: ["${AT}"]';
  assertEquals(wrong(yaml, { AT: "127.0.0.1:1" }), []);
  assertEquals(wrong(yaml, { AT: "10.0.0.1:1" }), [
    "error listen.0: ${AT} is not a loopback address, so plaintext traffic can be read or " +
    "modified in transit",
  ]);
});

Deno.test("listen: allow requires TLS with a CA", () => {
  const allow = "allow: [a.example]";
  assertEquals(wrong(`listen: [{ address: "127.0.0.1:1", ${allow} }]`), [
    "error listen.0.allow: `allow` matches client certificates, but `tls` is not set",
  ]);
  assertEquals(wrong(`listen: [{ address: "0.0.0.0:1", ${allow}, tls: { cert: c, key: k } }]`), [
    "error listen.0.allow: `allow` matches client certificates, but `tls` has no `ca` to " +
    "verify them",
  ]);
  assertEquals(wrong(`listen: [{ address: "0.0.0.0:1", ${allow}, tls: folder }]`), []);
});

Deno.test("listen: warns that insecure has no effect with tls", () => {
  assertEquals(wrong('listen: [{ address: "0.0.0.0:1", tls: server, insecure: true }]'), [
    "warning listen.0.insecure: `insecure` has no effect when `tls` is set",
  ]);
});

Deno.test("listen: expands variables in file paths", () => {
  const folder = 'listen: [{ address: "0.0.0.0:1", tls: "${TLS}/server" }]';
  assertEquals(wrong(folder, { TLS: "/run" }), []);
  assertEquals(wrong(folder), ["error listen.0.tls: environment variable TLS is not set"]);
  const files = 'listen: [{ address: "0.0.0.0:1", tls: { cert: c, key: "${KEY}", ca: "${CA}" } }]';
  assertEquals(wrong(files, { KEY: "" }), [
    "error listen.0.tls.key: ${KEY} expands to an empty path",
    "error listen.0.tls.ca: environment variable CA is not set",
  ]);
});

Deno.test("listen: explains malformed values", () => {
  const item = (more: string) => malformed(`listen: [{ address: "127.0.0.1:1", ${more} }]`);
  assertEquals(item("tls: { cert: a }"), ["listen.0.tls: `key` is required"]);
  assertEquals(item("tls: { cert: a, key: b, caa: c }"), [
    "listen.0.tls.caa: unknown key `caa`; did you mean `ca`?",
  ]);
  assertEquals(item("tls: true"), [
    "listen.0.tls: `tls` must be a string or a mapping, not true; name a folder with tls.crt " +
    "and tls.key, or write { cert: FILE, key: FILE }",
  ]);
  assertEquals(item("tls: x, allow: []"), [
    "listen.0.allow: `allow` must not be empty, which could mean allow all or deny all; omit " +
    "it to allow every client with a certificate signed by the CA",
  ]);
  const pattern = "must be a SPIFFE URI (spiffe://…) or a DNS name, with * as a wildcard";
  for (const bad of ["https://a/b", "a b", "spiffe://", ""]) {
    assertEquals(item(`allow: ["${bad}"]`), [`listen.0.allow.0: item 1 of \`allow\` ${pattern}`]);
  }
  for (const good of ["*", "*/sa/istiod", "spiffe://*", "a.example"]) {
    assertEquals(item(`allow: ["${good}"]`), [], good);
  }
  assertEquals(item("insecure: yes"), [
    'listen.0.insecure: `insecure` must be true or false, not "yes"; write true',
  ]);
});
