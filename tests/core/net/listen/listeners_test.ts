import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { Listeners, type PortObserver } from "../../../../lib/core/net/listen/listeners.ts";
import { throwIfIdle } from "../../../../lib/core/net/listen/waiting_port.ts";
import { ConnectionLimiter } from "../../../../lib/core/net/listen/connection_limiter.ts";
import { ListenError } from "../../../../lib/core/net/listen/listener.ts";
import { PushServer } from "../../../../lib/core/net/grpc/server.ts";
import { Authority, DAY, stamp, TempFolder } from "../tls/certificates.ts";
import { PREFACE } from "../http2/frames.ts";
import { now, RawPeer, until } from "../sockets.ts";

const quiet = () => {};

const QUIET: PortObserver = {
  tlsProblem: quiet,
  rotated: quiet,
  exposed: quiet,
  dead: quiet,
  revived: quiet,
  waiting: quiet,
  opened: quiet,
};

const PORT = {
  address: "127.0.0.1:0",
  certificate: "require",
  allow: [],
  insecure: false,
  unproven: false,
} as const;

function makeListeners(
  limiter: ConnectionLimiter,
  server: PushServer,
  refused: string[],
): Listeners {
  return new Listeners({
    server,
    limiter,
    folder: Deno.cwd(),
    hooks: { refused: (reason) => void refused.push(reason) },
    ports: QUIET,
  });
}

/** Connects to the first port and sends the HTTP/2 preface. */
function dial(listeners: Listeners): RawPeer {
  const peer = new RawPeer(Number(/\d+$/.exec(listeners.ports[0]!.address)![0]));
  peer.socket.write(PREFACE);
  return peer;
}

Deno.test("listeners: listen and receive ports share one connection limit", async () => {
  const limiter = new ConnectionLimiter(2);
  const refused: string[] = [];
  await using peers = new PushServer({ now });
  await using sources = new PushServer({ now });
  await using listen = makeListeners(limiter, peers, refused);
  await using receive = makeListeners(limiter, sources, refused);
  await listen.configure([PORT]);
  await receive.configure([PORT]);
  await using _one = dial(listen);
  await using _two = dial(receive);
  await until(() => peers.connections + sources.connections === 2, "both connections are accepted");
  await using third = dial(listen);
  await using fourth = dial(receive);
  await until(() => third.closed && fourth.closed, "further connections are refused");
  assertEquals(refused, ["connections", "connections"]);
});

Deno.test("listeners: a port waits for usable TLS files while the others open", async () => {
  const authority = await Authority.create("test");
  await using files = await TempFolder.create();
  await using server = new PushServer({ now });
  const events: string[] = [];
  await using listeners = new Listeners({
    server,
    folder: files.path,
    hooks: {},
    ports: {
      ...QUIET,
      waiting: (address, reason) => void events.push(`${address} waits: ${reason}`),
      opened: (address) => void events.push(`${address} opened`),
    },
    retry: 10,
  });
  const secure = { ...PORT, address: "localhost:0", tls: { kind: "folder", folder: "." } } as const;
  await listeners.configure([secure, PORT]);
  const [waiting, open] = listeners.ports;
  assertEquals([waiting!.alive, open!.alive], [false, true]);
  assertEquals([waiting!.address, waiting!.configured], ["localhost:0", "localhost:0"]);
  assertMatch(
    waiting!.waitingReason!,
    /^cannot listen on localhost:0 with TLS: .*tls\.crt does not exist/,
  );
  assertEquals(events, [`localhost:0 waits: ${waiting!.waitingReason}`]);

  const pair = await authority.issue({ names: "DNS:localhost" });
  await files.writeTls({ key: pair.key });
  await until(() => events.length === 2, "the new reason is reported");
  assertMatch(events[1]!, /waits: .* found the key .*, but no certificate/);
  await files.writeTls({ cert: pair.cert });
  await until(() => listeners.ports[0]!.alive, "the port is open");
  assertEquals(events.slice(2), ["localhost:0 opened"]);
  const [opened, other] = listeners.ports;
  assertEquals(opened!.waitingReason, undefined);
  assertEquals(opened!.tls?.subject, "localhost");
  assertEquals(other!.address, open!.address); // not reopened
});

Deno.test("listeners: a waiting port can be removed, and an address in use is an error", async () => {
  await using server = new PushServer({ now });
  await using listeners = new Listeners({ server, folder: "/", hooks: {}, ports: QUIET, retry: 5 });
  const waiting = { ...PORT, tls: { kind: "folder", folder: "no-such-folder" } } as const;
  await listeners.configure([waiting]);
  assertEquals(listeners.ports.length, 1);
  using taken = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const inUse = { ...PORT, address: `127.0.0.1:${taken.addr.port}` };
  await assertRejects(() => listeners.configure([waiting, inUse]), ListenError, "already in use");
  await listeners.configure([]);
  assertEquals(listeners.ports, []);
});

Deno.test("listeners: updates the waiting reason and reports a TLS problem only once", async () => {
  const authority = await Authority.create("test");
  await using files = await TempFolder.create();
  await using server = new PushServer({ now });
  const taken = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const reasons: string[] = [];
  const problems: string[] = [];
  await using listeners = new Listeners({
    server,
    folder: files.path,
    hooks: {},
    ports: {
      ...QUIET,
      waiting: (_, reason) => void reasons.push(reason),
      tlsProblem: (_, problem) => void problems.push(problem?.message ?? "none"),
    },
    retry: 10,
  });
  const address = `127.0.0.1:${taken.addr.port}`;
  await listeners.configure([{ ...PORT, address, tls: { kind: "folder", folder: "." } }]);
  await files.writeTls(await authority.issue({ names: "DNS:localhost", to: stamp(DAY) }));
  await until(() => /already in use/.test(reasons.at(-1)!), "the port waits for its address");
  taken.close();
  await until(() => listeners.ports[0]!.alive, "the port is open");
  assertEquals(problems.filter((one) => /expires on/.test(one)).length, 1, problems.join());
});

Deno.test("listeners: startup fails if every port is waiting and nothing is dialled", () => {
  const [open, waitingReason] = [{}, { waitingReason: "cannot listen on a:1" }];
  const none = { sinks: [], pull: [] };
  const sink = { name: "a", address: "a:1", headers: {}, heartbeat: 1, collections: [], wave: 1 };
  throwIfIdle({ listen: [], receive: [] }, none);
  throwIfIdle({ listen: [waitingReason], receive: [open] }, none);
  throwIfIdle({ listen: [waitingReason, open], receive: [] }, none);
  throwIfIdle({ listen: [waitingReason], receive: [waitingReason] }, { sinks: [sink], pull: [] });
  const idle = (ports: Parameters<typeof throwIfIdle>[0]) => {
    try {
      throwIfIdle(ports, none);
    } catch (error) {
      return error instanceof ListenError ? error.message : error;
    }
  };
  assertEquals(
    idle({ listen: [waitingReason], receive: [waitingReason] }),
    "cannot listen on a:1; check `listen` in the configuration",
  );
  assertEquals(
    idle({ listen: [], receive: [waitingReason] }),
    "cannot listen on a:1; check `receive` in the configuration",
  );
});
