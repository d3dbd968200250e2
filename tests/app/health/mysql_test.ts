import { Buffer } from "node:buffer";
import { once } from "node:events";
import net, { type Socket } from "node:net";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { LISTEN_EVERY } from "../../../lib/app/health/probe/mysql.ts";
import { networkProbe } from "../../../lib/app/health/probe/probe.ts";
import { until } from "../../core/net/sockets.ts";
import { targetsOf } from "./targets.ts";

function packet(sequence: number, payload: string): Buffer {
  return Buffer.from(String.fromCharCode(payload.length, 0, 0, sequence) + payload, "latin1");
}

const GREETING = packet(0, "\n9.6.0\0" + "\x01".repeat(60));
const DENIED = "\xff\x15\x04#28000Access denied";

/** A server that sends the first of its `packets` at once, and the next after each of the client's. */
async function start(protocol: string) {
  const state = { packets: [] as Buffer[], heard: [] as string[], accepted: 0, open: 0 };
  const sockets: Socket[] = [];
  const server = net.createServer((socket: Socket) => {
    const packets = [...state.packets];
    const next = () => packets.length > 0 && socket.write(packets.shift()!);
    sockets.push(socket);
    state.accepted++;
    state.open++;
    socket.on("data", (chunk: Buffer) => state.heard.push(chunk.toString("latin1")) && next());
    socket.on("error", () => {}).on("close", () => state.open--);
    next();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as net.AddressInfo;
  const [target] = targetsOf(
    `ports: ${port}/${protocol}\nendpoints: 127.0.0.1\nhealthCheck: { tcp: true }`,
  );
  const probe = networkProbe(".");
  return {
    state,
    sockets,
    run: (signal = new AbortController().signal) => probe(target!, { signal, reset: false }),
    /** Returns `passed` or the error, and what the server has received. */
    async check(packets: Buffer[], signal = new AbortController().signal) {
      Object.assign(state, { packets, heard: [], accepted: 0 });
      const result = await probe(target!, { signal, reset: false });
      await until(() => state.accepted === 1 && state.open === 0, "the connection has closed");
      return { verdict: result.outcome === "passed" ? "passed" : result.error, heard: state.heard };
    },
    [Symbol.dispose]: () => void server.close(),
  };
}

Deno.test("mysql: a check logs in without a password, and follows the server to its answer", async () => {
  using server = await start("MYSQL");
  const switched = await server.check([GREETING, packet(2, "\xfeplugin\0"), packet(4, DENIED)]);
  assertEquals(switched.heard[0]!.slice(36), "pinnace-health-check\0\0mysql_native_password\0");
  assertEquals([switched.verdict, switched.heard.slice(1)], ["passed", ["\0\0\0\x03"]]);
  const admitted = await server.check([GREETING, packet(2, "\0\0\0\x02\0\0\0")]);
  assertEquals([admitted.verdict, admitted.heard.slice(1)], ["passed", ["\x01\0\0\0\x01"]]);
});

Deno.test("mysql: only a blocked address fails, and other servers get no byte", async () => {
  using server = await start("MYSQL");
  for (
    const [first, expected] of [
      [packet(0, "\xff\x69\x04Host is blocked"), /has blocked .*FLUSH HOSTS/],
      [packet(0, "\xff\x6a\x04Host is not allowed to connect"), /^passed/],
      [packet(0, "\xff\x10\x04Too many connections"), /^passed/],
      [packet(0, "\xff"), /^passed/],
      [packet(0, ""), /^passed/],
      [Buffer.from("SSH-2.0-OpenSSH_9.2\r\n"), /^passed/],
    ] as const
  ) {
    const { verdict, heard } = await server.check([first]);
    assertMatch(verdict, expected);
    assertEquals(heard, []);
  }
});

Deno.test("mysql: a server that never greets passes at the timeout", async () => {
  using server = await start("MYSQL");
  using other = await start("HTTP");
  const timeout = new AbortController();
  const checked = server.check([], timeout.signal);
  await until(() => server.state.open === 1, "the check has connected");
  // This round trip lets the probe see its connection.
  await other.check([]);
  timeout.abort();
  assertEquals(await checked, { verdict: "passed", heard: [] });
});

Deno.test("mysql: on any TCP port, a server that starts to greet soon gets a login at every check", async () => {
  using server = await start("TCP");
  assertEquals(await server.check([]), { verdict: "passed", heard: [] });
  const logins = async () => (await server.check([GREETING, packet(2, DENIED)])).heard.length;
  // On a busy machine, a greeting can miss the short wait.
  for (let count = 0; await logins() === 0; count++) assert(count < 5 * LISTEN_EVERY);
  for (let count = 0; count < LISTEN_EVERY; count++) assertEquals(await logins(), 1);
});

Deno.test("mysql: no check connects while the server holds a login, and each names the account", async () => {
  using server = await start("MYSQL");
  const { state, sockets } = server;
  for (
    const end of [(one: Socket) => one.write(packet(2, DENIED)), (one: Socket) => one.destroy()]
  ) {
    Object.assign(state, { packets: [GREETING], heard: [], accepted: 0 });
    const timeout = new AbortController();
    const first = server.run(timeout.signal);
    await until(() => state.heard.length === 1, "the server has the login");
    timeout.abort();
    for (const result of [await first, await server.run(), await server.run()]) {
      assert(result.outcome === "passed");
      assertMatch(result.advice!, /CREATE USER 'pinnace-health-check'@'127.0.0.1'/);
    }
    assertEquals([state.accepted, state.open], [1, 1]);

    state.packets = [GREETING, packet(2, DENIED)];
    end(sockets.at(-1)!);
    while ("advice" in await server.run()) await new Promise((resolve) => setTimeout(resolve));
    await until(() => state.open === 0, "the connections have closed");
    assertEquals(state.accepted, 2);
  }
});

Deno.test("mysql: ed25519 gets a signature of the right length, at every check", async () => {
  using server = await start("MYSQL");
  const packets = [GREETING, packet(2, "\xfeclient_ed25519\0nonce"), packet(4, DENIED)];
  for (let count = 0; count < 5; count++) {
    const { verdict, heard } = await server.check(packets);
    assertEquals([verdict, heard[1]], ["passed", "\x40\0\0\x03" + "\0".repeat(64)]);
  }
});

Deno.test("mysql: a check stops after three logins that the server may have counted", async () => {
  for (
    const ending of [
      [packet(2, "\xfeparsec\0nonce"), packet(4, DENIED)],
      [packet(2, "\x01more"), packet(4, DENIED)],
      [packet(2, "\xff\x13\x04Bad handshake")],
      [packet(2, "\xff\x57\x0cInsecure transport is prohibited")],
      [Buffer.from("no packet")],
    ]
  ) {
    using server = await start("MYSQL");
    for (let count = 0; count < 3; count++) {
      // A denial does not reset the server's count, so it must not reset ours.
      assertEquals((await server.check([GREETING, packet(2, DENIED)])).verdict, "passed");
      assertEquals((await server.check([GREETING, ...ending])).verdict, "passed");
    }
    const result = await server.run();
    assert(result.outcome === "blocked" && result.isStopped);
    assertMatch(result.error, /is unchecked .*CREATE USER 'pinnace-health-check'@'127.0.0.1'/);
    assertEquals(server.sockets.length, 6);
  }
});

Deno.test("mysql: logins that fail only rarely stop no check", async () => {
  using server = await start("MYSQL");
  for (let count = 0; count < 2; count++) await server.check([GREETING, Buffer.from("no packet")]);
  server.state.packets = [GREETING, packet(2, DENIED)];
  for (let count = 0; count < 100; count++) await server.run();
  server.state.packets = [GREETING, Buffer.from("no packet")];
  for (let count = 0; count < 3; count++) assertEquals((await server.run()).outcome, "passed");
});

Deno.test("mysql: a server that has stalled gets one connection, which still logs in", async () => {
  using server = await start("MYSQL");
  using other = await start("HTTP");
  const { state, sockets } = server;
  await server.check([GREETING, packet(2, DENIED)]);
  Object.assign(state, { packets: [], heard: [] });
  const timeout = new AbortController();
  const first = server.run(timeout.signal);
  await until(() => state.open === 1, "the check has connected");
  // This round trip lets the probe see its connection.
  await other.check([]);
  timeout.abort();
  assertEquals([await first, await server.run()], [{ outcome: "passed" }, { outcome: "passed" }]);
  sockets[1]!.write(GREETING);
  await until(() => state.heard.length === 1, "the server has the login");
  sockets[1]!.end(packet(2, DENIED));
  await until(() => state.open === 0, "the connection has closed");
  assertEquals(sockets.length, 2);
});
