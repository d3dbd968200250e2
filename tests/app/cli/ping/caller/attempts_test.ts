/** When a proxy's counts fail `ping --from`. */
import { assertEquals, assertMatch } from "@std/assert";
import { compare, type File } from "./comparing.ts";
import {
  cluster,
  counting,
  type EnvoyState,
  from,
  HOST,
  route,
  tcpChain,
  tlsSocket,
  weighted,
} from "./envoy.ts";

const [A, B] = ["192.0.2.1", "192.0.2.2"];
const BOTH = { endpoints: [{ address: A }, { address: B }] };
const TCP = { entry: { ports: [{ name: "db", number: 80, protocol: "TCP", targetPort: 8080 }] } };
const LISTENERS = { "0.0.0.0_80": [tcpChain({ cluster: `outbound|80||${HOST}` })] };

const NOW = /^failed: .* to port 80 in the last 2s, and none has succeeded [^\n]*$/;
const SO_FAR = /^failed: .* to port 80 so far, and none has succeeded .*send one to 80\)$/;
const WARNS = /^ok: [^\n]*\nwarning: [^\n]* counts these as failed[^\n]*$/;

function requests(address: string, succeeded: number, failed: number): object {
  return counting(address, { rq_success: succeeded, rq_error: failed });
}

function connections(succeeded: number, failed: number, opening = 0): object {
  const all = succeeded + failed + opening;
  return counting(A, { rq_total: succeeded, cx_connect_fail: failed, cx_total: all });
}

function twice(file: File, earlier: EnvoyState, state: EnvoyState): Promise<string> {
  return compare(file, state, {}, "sidecar", earlier);
}

function having(...hosts: object[]): EnvoyState {
  return { clusters: [cluster("", hosts)], listeners: LISTENERS };
}

Deno.test("ping --from: fails if failures grow and successes do not, or if none ever did", async () => {
  const after = (now: object) => twice({}, having(requests(A, 50, 2)), having(now));
  assertMatch(await after(requests(A, 51, 9)), WARNS);
  assertMatch(await after(requests(A, 50, 2)), WARNS);
  assertMatch(await after(counting(A, { rq_success: 50, rq_error: 2, cx_connect_fail: 1 })), NOW);

  const never = having(requests(A, 0, 12));
  assertMatch(await twice({}, never, never), SO_FAR);
  assertMatch(await twice({}, never, having(requests(A, 1, 12))), WARNS);
});

Deno.test("ping --from: only warns of errors from a backend that has answered well", async () => {
  const counts = { rq_success: 500, rq_error: 2, rq_total: 502, cx_connect_fail: 1 };
  const after = (more: object) =>
    twice({}, having(counting(A, counts)), having(counting(A, { ...counts, ...more })));
  assertMatch(await after({ rq_error: 4, rq_total: 504 }), WARNS);
  assertMatch(await after({ rq_error: 4, rq_total: 504, rq_timeout: 2 }), NOW);
  assertMatch(await after({ rq_error: 4, cx_connect_fail: 3 }), NOW);
  assertMatch(await twice({}, having(requests(A, 0, 2)), having(requests(A, 0, 4))), NOW);
});

Deno.test("ping --from: fails while every request hangs", async () => {
  const at = ([rq_total, rq_success, rq_active]: number[]) =>
    having(counting(A, { rq_total, rq_success, rq_active }));
  const verdict = (earlier: number[], now: number[]) => twice({}, at(earlier), at(now));
  const passes = /^ok: [^\n]*$/;
  assertMatch(await verdict([53, 50, 1], [55, 50, 1]), NOW, "the callers give up");
  assertMatch(await verdict([53, 50, 0], [55, 50, 1]), NOW, "they pause in between");
  assertMatch(await verdict([53, 50, 3], [59, 50, 9]), NOW, "they never give up");
  assertMatch(await verdict([3, 0, 1], [3, 0, 1]), SO_FAR);
  assertMatch(await verdict([53, 50, 0], [58, 52, 0]), WARNS, "some are answered");
  assertMatch(await verdict([51, 50, 1], [51, 50, 1]), passes, "a long poll");
  assertMatch(await verdict([50, 50, 0], [51, 50, 1]), passes, "one has just begun");
  assertMatch(await verdict([50, 50, 1], [51, 50, 2]), passes, "so, beside a stream");
  assertMatch(await verdict([50, 50, 1], [50, 50, 0]), passes, "a stream ends");
});

Deno.test("ping --from: fails while a TCP port is at its connection limit", async () => {
  const open = (cx_active: number, rq_total = 2): EnvoyState => {
    const hosts = [counting(A, { cx_active, rq_total, rq_active: cx_active })];
    return { clusters: [{ ...cluster("", hosts), maxConnections: 2 }], listeners: LISTENERS };
  };
  assertMatch(await twice(TCP, open(2), open(2)), /^failed: .* limit of 2 .*maxConnections/);
  for (const now of [open(1), open(2, 3)]) assertMatch(await twice(TCP, open(2), now), /^ok: .*$/);
  assertMatch(await twice({}, open(2), open(2)), /^ok: .*$/);
});

Deno.test("ping --from: names the value that admits a pod to the tunnel", async () => {
  const never = having(requests(A, 0, 12));
  const namesValue = async (file: File) =>
    (await twice(file, never, never)).includes("`tunnel.networkPolicy.from`");
  assertEquals([await namesValue({ tunnel: {} }), await namesValue({})], [true, false]);
});

Deno.test("ping --from: counts the connections of a TCP port", async () => {
  const after = (now: object) => twice(TCP, having(connections(5, 1)), having(now));
  assertMatch(await after(connections(5, 4)), NOW);
  assertMatch(await after(connections(5, 4, 20)), NOW);
  assertMatch(await after(connections(6, 4)), /^ok: .* 10 connections, of which 4 failed/);
  assertMatch(await twice(TCP, having(connections(0, 1)), having(connections(0, 1))), SO_FAR);
  assertMatch(await compare(TCP, having(connections(0, 0))), /no request was seen .*send one/);

  const theirs = { ...from("web/destination-rule/tls"), transport_socket: tlsSocket(HOST, []) };
  const encrypted = { clusters: [cluster("", [connections(5, 1)], theirs)], listeners: LISTENERS };
  assertMatch(await twice(TCP, encrypted, encrypted), /^ok: .*\nwarning: .* uses TLS/);
});

Deno.test("ping --from: only the endpoints of both readings show growth", async () => {
  const both = having(requests(A, 50, 2), requests(B, 9, 0));
  assertMatch(await twice(BOTH, both, having(requests(A, 50, 6), requests(B, 10, 0))), WARNS);
  assertMatch(await twice({}, both, having(requests(A, 51, 3))), WARNS);
  const joined = having(requests(A, 50, 2), requests(B, 0, 4));
  assertMatch(await twice(BOTH, having(requests(A, 50, 2)), joined), WARNS);
  const returned = having(requests(A, 50, 2), requests(B, 0, 1));
  assertMatch(await twice(BOTH, both, returned), WARNS);
});

Deno.test("ping --from: the successes of one endpoint do not hide that another only fails", async () => {
  const names = (period: string) =>
    new RegExp(
      `^failed: .* to the endpoint ${A}:8080 of port 80 ${period}, and none .*drain: true`,
    );
  const never = having(requests(A, 0, 8), requests(B, 12, 0));
  assertMatch(await twice(BOTH, never, never), names("so far"));

  const before = having(requests(A, 50, 2), requests(B, 9, 0));
  const after = (a: object, b: object) => twice(BOTH, before, having(a, b));
  assertMatch(await after(requests(A, 50, 7), requests(B, 10, 0)), names("in the last 2s"));
  assertMatch(await after(requests(A, 51, 9), requests(B, 15, 5)), WARNS, "one path fails");
  assertMatch(await after(requests(A, 50, 9), requests(B, 9, 7)), WARNS, "only that is called");
});

Deno.test("ping --from: the successes of one port do not hide the failures of another", async () => {
  const ports = [
    { name: "web", number: 81, protocol: "TCP", targetPort: 8080 },
    ...TCP.entry.ports,
  ];
  const other = `outbound|81||${HOST}`;
  const at = (time: number): EnvoyState => ({
    clusters: [cluster("", [connections(5, time)]), cluster(other, [connections(9 * time, 0)])],
    listeners: { ...LISTENERS, "0.0.0.0_81": [tcpChain({ cluster: other })] },
  });
  assertMatch(await twice({ entry: { ports } }, at(1), at(2)), NOW);
});

Deno.test("ping --from: counts the clusters to which the routes lead", async () => {
  const unused = {
    clusters: [cluster("", [A]), cluster("blue", [A]), cluster("green", [requests(B, 0, 3)])],
    routes: [route(weighted({ blue: 1 }))],
  };
  assertMatch(await twice({}, unused, unused), WARNS);

  const first = "outbound|80||pay.test";
  const alias = {
    clusters: [cluster("", [A]), cluster(first, [requests(A, 0, 3)])],
    routes: [route({ cluster: first })],
  };
  const file = { entry: { hosts: ["pay.test", HOST] }, query: HOST };
  assertMatch(await twice(file, alias, alias), SO_FAR);
});
