import { assertEquals } from "@std/assert";
import { Buffer } from "node:buffer";
import { EventEmitter } from "node:events";
import { ReachProbes } from "../../../../lib/sites/tunnel/edge/reach_probes.ts";
import { settle } from "../../../base/util/fake_clock.ts";
import { until } from "../../../core/net/sockets.ts";

class FakeSocket extends EventEmitter {
  readonly localAddress = "192.0.2.100";
  written = "";
  keepalives = 0;
  bytesRead = 0;
  writableEnded = false;

  constructor(readonly remoteAddress: string) {
    super();
  }

  write(bytes) {
    this.written += bytes.toString("latin1");
  }

  setKeepAlive(isOn) {
    if (isOn) this.keepalives++;
    return this;
  }

  /** A server that reads the end of its input closes the connection. */
  end() {
    this.writableEnded = true;
    queueMicrotask(() => this.destroy());
  }

  destroy() {
    this.emit("close");
  }
}

function failure(code: string) {
  return Promise.reject(Object.assign(new Error(code), { code }));
}

/** Returns the problem after the ticks, and the addresses that were dialled. */
async function run(targets: string[], connect, ticks = 15, mayBeLocal = true) {
  const dialled: string[] = [];
  using probes = new ReachProbes((target, _, mayBeLocal) => {
    dialled.push(target);
    return connect(target, mayBeLocal);
  });
  const permissions = new Map([["a", new Map(targets.map((one) => [one, { mayBeLocal }]))]]);
  for (let tick = 0; tick < ticks; tick++) {
    probes.tick(true, () => ({ permissions }));
    await settle();
  }
  return { problem: probes.problem(true), dialled };
}

Deno.test("reach probes: a refusal is an answer, and other failures are not", async () => {
  assertEquals((await run(["192.0.2.1:80"], () => failure("ECONNREFUSED"))).problem, undefined);
  for (const code of ["EHOSTUNREACH", "ENETUNREACH", "ENOTFOUND"]) {
    assertEquals((await run(["192.0.2.1:80"], () => failure(code))).problem, "none");
  }
});

/** Returns a connection to a server that greets like SSH. */
function talker(address: string): FakeSocket {
  const socket = new FakeSocket(address);
  socket.once("newListener", () => queueMicrotask(() => socket.emit("data", Buffer.from("SSH-"))));
  return socket;
}

const [SILENT, OWN] = ["192.0.2.1:80", "192.0.2.100:80"];

Deno.test("reach probes: a machine whose own backend accepts connections is not cut off", async () => {
  for (const local of [OWN, "127.0.0.1:80", "[::1]:80", "localhost:80"]) {
    const dead = Array.from({ length: 3 }, (_, at) => `127.0.0.1:${at + 1}`);
    const connect = (target, mayBeLocal) => {
      if (target !== local) return failure(target === SILENT ? "ETIMEDOUT" : "ECONNREFUSED");
      return target === OWN || mayBeLocal ? talker("192.0.2.100") : undefined;
    };
    for (const ticks of [12, 13, 14, 15, 16]) {
      assertEquals((await run([SILENT, ...dead, local], connect, ticks)).problem, undefined, local);
    }
    assertEquals((await run([SILENT, ...dead], connect)).problem, "none", "it refuses by itself");
    if (local !== OWN) {
      assertEquals((await run([SILENT, local], connect, 15, false)).problem, "none");
    }
  }
});

Deno.test("reach probes: loopback backends get no probe while they cannot matter", async () => {
  const own = ["127.0.0.1:80", "[::1]:80"];
  assertEquals(await run(own, () => failure("ECONNREFUSED")), { problem: undefined, dialled: [] });
  const { dialled } = await run([...own, "192.0.2.1:80"], () => failure("ECONNREFUSED"));
  assertEquals(new Set(dialled), new Set(["192.0.2.1:80"]));
});

Deno.test("reach probes: only the first keeps a backend waiting, and only for a moment", async () => {
  const sockets: FakeSocket[] = [];
  using probes = new ReachProbes(() => sockets[sockets.push(new FakeSocket("192.0.2.1")) - 1]);
  const permissions = new Map([["a", new Map([["192.0.2.1:9100", {}]])]]);
  for (let tick = 0; tick < 15; tick++) {
    probes.tick(true, () => ({ permissions }));
    await settle();
    if (tick === 0) await until(() => sockets[0].writableEnded, "the first probe has ended");
    assertEquals(sockets.at(-1).writableEnded, true);
  }
  assertEquals(sockets.map(({ written }) => written), ["", "", "", ""]);
});

/** Returns a connection to a MySQL that denies the login, unless it delays that answer. */
function mysql({ delays = false, error = "\x15\x04" } = {}): FakeSocket {
  const socket = new FakeSocket("192.0.2.1");
  socket.once("newListener", () => {
    queueMicrotask(() => {
      socket.emit("data", Buffer.from("\x07\0\0\0\n8.4.0\0", "latin1"));
      if (!delays) socket.emit("data", Buffer.from(`\x03\0\0\x02\xff${error}`, "latin1"));
    });
  });
  return socket;
}

const [MYSQL, CLOSED] = ["192.0.2.1:3306", "192.0.2.1:49151"];

function countOf(dialled: string[], address: string): number {
  return dialled.filter((one) => one === address).length;
}

Deno.test("reach probes: MySQL gets no connection while a closed port of its host answers", async () => {
  const connect = (address) => address === CLOSED ? failure("ECONNREFUSED") : mysql();
  const usual = await run([MYSQL], connect);
  assertEquals(usual, { problem: undefined, dialled: Array(4).fill(CLOSED) });
  const other = await run(["192.0.2.1:3307"], connect);
  assertEquals(other.dialled, ["192.0.2.1:3307", CLOSED, CLOSED, CLOSED], "known by its greeting");
});

Deno.test("reach probes: a late or lost refusal costs MySQL no connection", async () => {
  let dials = 0;
  const { dialled } = await run([MYSQL], () => failure(++dials % 3 ? "ETIMEDOUT" : "ECONNREFUSED"));
  assertEquals(new Set(dialled), new Set([CLOSED]));
});

Deno.test("reach probes: after an outage, MySQL gets one login", async () => {
  let dials = 0;
  let logins = 0;
  const { problem, dialled } = await run([MYSQL], (address) => {
    if (++dials > 1 && dials < 15) return failure("EHOSTUNREACH");
    if (address === CLOSED) return failure("ECONNREFUSED");
    logins++;
    return mysql();
  }, 60);
  assertEquals([problem, logins, dialled.at(-1)], [undefined, 1, CLOSED]);
});

Deno.test("reach probes: behind a firewall, MySQL's own port answers, and the other is rarely tried", async () => {
  const connect = (address) => address === CLOSED ? failure("EHOSTUNREACH") : mysql();
  const { problem, dialled } = await run([MYSQL], connect, 400);
  assertEquals([problem, countOf(dialled, CLOSED)], [undefined, 3 + 7]);
  assertEquals((await run([MYSQL], () => failure("EHOSTUNREACH"))).problem, "none");
});

Deno.test("reach probes: MySQL gets no second login while it delays the answer to one", async () => {
  const socket = mysql({ delays: true });
  const connect = (address) => address === CLOSED ? failure("EHOSTUNREACH") : socket;
  assertEquals(await run([MYSQL], connect), {
    problem: undefined,
    dialled: [CLOSED, CLOSED, CLOSED, MYSQL],
  });
  assertEquals(socket.written.includes("pinnace-health-check"), true);
  assertEquals(socket.keepalives, 11, "a lost LAN must end the connection soon");
});

Deno.test("reach probes: a MySQL that may count the logins gets three, and cuts no machine off", async () => {
  const badHandshake = { error: "\x13\x04" };
  const connect = (address) => address === CLOSED ? failure("EHOSTUNREACH") : mysql(badHandshake);
  const { problem, dialled } = await run([MYSQL], connect, 100);
  assertEquals([problem, countOf(dialled, MYSQL)], [undefined, 3]);
});
