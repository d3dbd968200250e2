import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { load, loadAll } from "js-yaml";
import { probeUntil } from "../../../../lib/app/cli/probe/probe.ts";
import type { ProbeFlags } from "../../../../lib/app/cli/probe/flags.ts";
import { readProbeOptions } from "../../../../lib/app/cli/probe/options.ts";
import { discoveryResponseCodec, resourcesCodec } from "../../../../lib/base/wire/messages.ts";
import type { PushStream } from "../../../../lib/core/net/grpc/push_stream.ts";
import { until } from "../../../interop/lib/wait.ts";
import { badServer, holdOneHourTimeout, ProbedServer, RecordingScreen } from "./probed_server.ts";
import { HeldTimers } from "../../../held_timers.ts";

const FLAGS: ProbeFlags = {
  protocol: "mcp",
  timeout: "20s",
  node: "probe",
  format: "text",
  maxMessage: "64MiB",
};

/** Starts a probe without waiting for it. */
function start(address: string, flags: Partial<ProbeFlags> = {}, terminal = false) {
  const options = readProbeOptions(address, { ...FLAGS, ...flags });
  if (typeof options === "string") throw new Error(options);
  const [out, err] = [new RecordingScreen(), new RecordingScreen({ isTerminal: terminal })];
  const controller = new AbortController();
  const code = probeUntil(options, { out, err }, controller.signal);
  return { out, err, code, controller };
}

/** Runs a probe until it exits. */
async function run(address: string, flags: Partial<ProbeFlags> = {}, terminal = false) {
  const { out, err, code } = start(address, flags, terminal);
  return { code: await code, out: out.text, err: err.text };
}

const TWO = { "default/orders": "orders.example", "shop/billing": "billing.example" };

async function serving(hosts: Readonly<Record<string, string>> = TWO): Promise<ProbedServer> {
  const server = await ProbedServer.start();
  server.publish(hosts);
  return server;
}

function send(stream: PushStream, bytes: Uint8Array): void {
  stream.write({ pieces: [bytes], length: bytes.length }).catch(() => {});
}

for (const protocol of ["mcp", "ads", "ads-delta"] as const) {
  Deno.test(`probe over ${protocol}: requests every kind and prints the resources`, async () => {
    await using server = await serving();
    const { code, out, err } = await run(server.address, { protocol });
    assertEquals(code, 0);
    assertMatch(err, /^received 15 types in \S+, of which 14 had no resources\n$/);
    assertEquals(out.match(/^\+\S+ {2}\S+ {2}.*version=\S+ nonce=\S+$/gm)?.length, 1);
    assertMatch(out, /^ {2}\+ default\/orders [0-9a-f]{16}\n {2}\+ shop\/billing [0-9a-f]{16}$/m);
    await until(
      "the session is closed",
      () => server.sessions.list().length === 0,
    );
  });

  Deno.test(`probe over ${protocol}: --follow prints changes until interrupted`, async () => {
    await using server = await serving();
    const probe = start(server.address, {
      protocol,
      collection: ["ServiceEntry"],
      incremental: protocol === "mcp",
      follow: true,
    });
    await until("the first push", () => probe.out.text.includes("shop/billing"));
    const before = probe.out.text.length;
    await until("the ACK", () => server.sessions.list()[0]?.subscriptions()[0]?.acks === 1);
    server.publish({ "default/orders": "other.example" });
    const gone = protocol === "ads" ? "1 resource" : "- shop/billing";
    await until("the change", () => probe.out.text.slice(before).includes(gone));
    await until("the second ACK", () => server.sessions.list()[0]?.subscriptions()[0]?.acks === 2);
    probe.controller.abort();
    assertEquals(await probe.code, 0);
    assertEquals(probe.out.text.slice(before).includes("shop/billing"), protocol !== "ads");
  });

  Deno.test(`probe over ${protocol}: exits when its output is closed`, async () => {
    await using server = await serving();
    const probe = start(server.address, { protocol, collection: ["ServiceEntry"], follow: true });
    await until("the first push", () => probe.out.text.includes("shop/billing"));
    probe.out.closeReader();
    server.publish({ "default/orders": "other.example" });
    assertEquals([await probe.code, probe.err.text], [0, ""]);
  });

  Deno.test(`probe over ${protocol}: --nack sends the reason and ACKs the next version`, async () => {
    await using server = await serving();
    const probe = start(server.address, {
      protocol,
      collection: ["ServiceEntry"],
      nack: "not today",
      follow: true,
    });
    const subscription = () => server.sessions.list()[0]?.subscriptions()[0];
    await until("the NACK", () => subscription()?.nacks === 1);
    assertEquals(subscription()?.lastNack, "not today");
    server.publish({ "default/orders": "other.example" });
    await until("the next version is ACKed", () => subscription()?.acks === 1);
    probe.controller.abort();
    assertEquals(await probe.code, 0);
    // The probe prints after it replies, so its output is complete only when it has exited.
    assertMatch(probe.out.text, /NACKed: not today\n/);
    assert(!probe.err.text.includes("resent"), probe.err.text);
  });
}

Deno.test("probe: the summary uses the singular for one type", async () => {
  await using server = await serving();
  const { err } = await run(server.address, { collection: ["ServiceEntry"] });
  assertMatch(err, /^received 1 type in /);
});

Deno.test("probe: --nack without --follow waits for the server's reaction", async () => {
  await using server = await serving();
  const { code, out } = await run(server.address, { collection: ["ServiceEntry"], nack: true });
  assertEquals([code, out.match(/NACKed: refused by pinnace probe/g)?.length], [0, 1]);
});

Deno.test("probe: reports a server that resends a NACKed version", async () => {
  using waitAfterNack = new HeldTimers(2000);
  let nonces = 0;
  await using server = await badServer((stream) => {
    stream.onRequest(() => {
      if (++nonces > 3) return void waitAfterNack.expire();
      send(stream, resourcesCodec.encode({ collection: "c", nonce: String(nonces) }));
    });
  });
  const { code, err } = await run(server.address, { collection: ["c"], nack: "no" });
  assertEquals(code, 0);
  assertStringIncludes(err, "c: the server resent the NACKed version");
});

Deno.test("probe: yaml, json and names output is machine-readable", async () => {
  await using server = await serving();
  const only = { collection: ["ServiceEntry"] };
  const yaml = await run(server.address, { ...only, format: "yaml" });
  const objects = loadAll(yaml.out) as { kind: string; spec: { hosts: string[] } }[];
  assertEquals(objects.filter(Boolean).map(({ kind, spec }) => [kind, ...spec.hosts]), [
    ["ServiceEntry", "orders.example"],
    ["ServiceEntry", "billing.example"],
  ]);
  const json = await run(server.address, { ...only, format: "json" });
  const push = JSON.parse(json.out);
  assertEquals(push.resources[1].object.spec.hosts, ["billing.example"]);
  assertEquals([push.type, push.incremental], ["istio/networking/v1alpha3/serviceentries", false]);
  const names = await run(server.address, { ...only, format: "names", protocol: "ads-delta" });
  assertEquals(names.out, "ServiceEntry/default/orders\nServiceEntry/shop/billing\n");
});

Deno.test("probe: shows progress only on a terminal and clears it at the end", async () => {
  await using server = await serving();
  const plain = await run(server.address, { format: "names" });
  assertEquals(plain.err, "");
  const terminal = await run(server.address, { format: "names" }, true);
  assertStringIncludes(terminal.err, "\r\x1b[Kconnecting to 127.0.0.1:");
  assertMatch(terminal.err, /received \d of 15 types/);
  assert(terminal.err.endsWith("\r\x1b[K"), JSON.stringify(terminal.err));
});

Deno.test("probe: --follow shows a status line on a terminal", async () => {
  await using server = await serving();
  const only = { collection: ["ServiceEntry"], follow: true };
  const { err, controller, code } = start(server.address, only, true);
  await until(
    "the status line",
    () => err.text.endsWith("watching for updates; press Ctrl-C to stop"),
  );
  controller.abort();
  assertEquals(await code, 0);
});

Deno.test("probe: escapes control characters from the server", async () => {
  const evil = "\x1b[2J\x07\u009b\u202e\nfake";
  await using server = await badServer((stream) => {
    stream.onRequest(() => {
      const resources = [{ metadata: { name: evil, version: evil }, body: { typeUrl: evil } }];
      send(
        stream,
        resourcesCodec.encode({ collection: "c", nonce: evil, systemVersionInfo: evil, resources }),
      );
    });
  });
  for (const format of ["text", "names", "yaml", "json"] as const) {
    const { out, err } = await run(server.address, { collection: ["c"], format });
    // deno-lint-ignore no-control-regex
    assert(!/[\x00-\x09\x0b-\x1f\x7f-\x9f\u202e]/.test(out + err), JSON.stringify(out));
    assert(!/^fake/m.test(out), out);
    if (format === "json") assertEquals(JSON.parse(out).resources[0].name, evil);
    if (format === "yaml") load(out);
  }
});

Deno.test("probe: reports connection failures", async (t) => {
  const of = async (serve: (c: Deno.Conn) => void, timeout = "2s") => {
    using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
    const open: Deno.Conn[] = [];
    const accepting = (async () => {
      for await (const connection of listener) {
        open.push(connection);
        serve(connection);
      }
    })().catch(() => {});
    const result = await run(`127.0.0.1:${listener.addr.port}`, { timeout });
    listener.close();
    for (const connection of open) {
      try {
        connection.close();
      } catch { /* already closed */ }
    }
    await accepting;
    return result;
  };
  await t.step("connection refused", async () => {
    const { code, err } = await run("127.0.0.1:1");
    assertEquals(code, 1);
    assertMatch(err, /^error: cannot connect to 127\.0\.0\.1:1: .*(refused|ECONNREFUSED)/);
  });
  await t.step("an unresolvable host", async () => {
    const { code, err } = await run("no-such-host.invalid:1");
    assertEquals(code, 1);
    assertMatch(err, /^error: cannot connect to no-such-host\.invalid:1: /);
  });
  await t.step("a silent server", async () => {
    const { code, err } = await of(() => {}, "500ms");
    assertEquals(code, 1);
    assertMatch(err, /timed out after 500ms/);
  });
  await t.step("HTTP/1.1", async () => {
    const { code, err } = await of((connection) => {
      connection.write(new TextEncoder().encode("HTTP/1.1 400 Bad Request\r\n\r\n"))
        .catch(() => {});
    });
    assertEquals(code, 1);
    assertMatch(err, /^error: .*does not speak HTTP\/2/);
  });
  await t.step("a connection that closes immediately", async () => {
    const { code, err } = await of((connection) => connection.close());
    assertEquals(code, 1);
    assertMatch(err, /^error: cannot connect to 127/);
  });
});

Deno.test("probe: reports invalid server responses", async (t) => {
  const errorFrom = async (
    behave: (stream: PushStream) => void,
    flags: Partial<ProbeFlags> = {},
  ) => {
    await using server = await badServer(behave);
    const { code, err } = await run(server.address, {
      collection: ["ServiceEntry"],
      ...flags,
    });
    assertEquals(code, 1);
    return err;
  };
  await t.step("undecodable bytes", async () => {
    const err = await errorFrom((stream) =>
      stream.onRequest(() => send(stream, Uint8Array.of(255)))
    );
    assertMatch(err, /cannot decode the response: cannot decode/);
  });
  await t.step("no response", async () => {
    using timeout = holdOneHourTimeout();
    const err = await errorFrom(
      (stream) => stream.onRequest(() => void timeout.expire()),
      { timeout: "1h" },
    );
    assertMatch(
      err,
      /timed out after 1h waiting for istio\/networking\/v1alpha3\/serviceentries/,
    );
  });
  await t.step("only a collection that was not requested", async () => {
    using timeout = holdOneHourTimeout();
    await using server = await badServer((stream) =>
      stream.onRequest(() => send(stream, resourcesCodec.encode({ collection: "x", nonce: "1" })))
    );
    const { code, err } = start(server.address, { collection: ["ServiceEntry"], timeout: "1h" });
    await until("a warning", () => err.text.includes("received x, which was not requested\n"));
    await timeout.expire();
    assertEquals(await code, 1);
    assertMatch(err.text, /timed out after 1h waiting for/);
  });
  await t.step("a response without a nonce", async () => {
    const err = await errorFrom(
      (stream) =>
        stream.onRequest(() =>
          send(
            stream,
            discoveryResponseCodec.encode({ typeUrl: "networking.istio.io/v1/ServiceEntry" }),
          )
        ),
      { protocol: "ads" },
    );
    assertMatch(err, /protocol violation: .* has no nonce/);
  });
  await t.step("an incremental push instead of a full one", async () => {
    const collection = "istio/networking/v1alpha3/serviceentries";
    const err = await errorFrom((stream) =>
      stream.onRequest(() =>
        send(stream, resourcesCodec.encode({ collection, nonce: "1", incremental: true }))
      )
    );
    assertMatch(
      err,
      /protocol violation: .*serviceentries: expected a full push/,
    );
  });
  await t.step("a stream closed with an error status", async () => {
    const err = await errorFrom((stream) =>
      stream.onRequest(() => stream.end({ code: "INVALID_ARGUMENT", message: "not that" }))
    );
    assertMatch(err, /the server closed the stream: INVALID_ARGUMENT: not that\n$/);
  });
  await t.step("a stream closed because of an unsupported type", async () => {
    await using server = await badServer((stream) =>
      stream.onRequest(() => stream.end({ code: "INVALID_ARGUMENT", message: "no gateways" }))
    );
    const { err } = await run(server.address);
    assertMatch(
      err,
      /INVALID_ARGUMENT: no gateways; use --collection to request specific types\n$/,
    );
  });
  await t.step("an unimplemented method", async () => {
    await using server = await badServer((stream) =>
      stream.onRequest(() => stream.end({ code: "UNIMPLEMENTED", message: "unknown method" }))
    );
    const { err } = await run(server.address);
    assertMatch(err, /unknown method; .* `receive` port, or try another --protocol\n$/);
  });
  await t.step("a message over the size limit", async () => {
    const err = await errorFrom(
      (stream) => stream.onRequest(() => send(stream, new Uint8Array(100_000))),
      { maxMessage: "10KiB" },
    );
    assertMatch(err, /RESOURCE_EXHAUSTED.*; increase --max-message\n$/);
  });
});

Deno.test("probe: fails if interrupted before a response", async () => {
  const requested = Promise.withResolvers<void>();
  await using server = await badServer((stream) => stream.onRequest(() => requested.resolve()));
  const probe = start(server.address);
  await requested.promise;
  probe.controller.abort();
  assertEquals(await probe.code, 1);
  assertMatch(probe.err.text, /interrupted while waiting for/);
});
