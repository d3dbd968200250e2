import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { checkClock } from "../../../../lib/base/model/certificate_expiry.ts";
import { buildStatus, type Status } from "../../../../lib/app/admin/status.ts";
import { type StatusLayout, statusLines } from "../../../../lib/app/cli/status/table.ts";
import { widthOf } from "../../../../lib/app/cli/output/text_width.ts";
import { status, statusSources } from "../../admin/statuses.ts";
import { assertLinearCost } from "../../../cpu_time.ts";

const NOW = Date.UTC(2026, 0, 2);

const PLAIN: StatusLayout = { now: NOW, colours: false, verbose: false };

function lines(changed: Partial<Status> = {}, layout: Partial<StatusLayout> = {}): string[] {
  return statusLines({ ...status(), ...changed }, { ...PLAIN, ...layout });
}

function peerOf(changed: Partial<Status["peers"][number]>): Status["peers"] {
  return [{ ...status().peers[0]!, ...changed }];
}

const subscription = (
  type: string,
  more: Partial<Status["peers"][number]["subscriptions"][0]>,
) => ({ type, pending: false, acks: 1, nacks: 0, parked: 0, ...more });

Deno.test("status table: renders every section", () => {
  const id = status().snapshot!.id;
  assertEquals(
    lines(),
    [
      "edge-1  pinnace 1.0.0, up 1m, listening on 127.0.0.1:15010, [::]:15012 (TLS), accepting sources on [::]:9901 (TLS)",
      `snapshot ${id}, published 49s ago, saved: 1 service; ServiceEntry 1`,
      "configuration loaded 10ms ago: 1 error, 0 warnings",
      "alert: held for 10ms: it would remove too much",
      "the certificate for listen is unusable: no such file",
      "the certificate for pull xds://hub.example:15010 is unusable: /tls/hub does not exist",
      "",
      "FINDINGS",
      "SEVERITY  RULE       SUBJECT     MESSAGE",
      "error     pinnace/x  a.yaml:3:5  wrong",
      "",
      "PEERS",
      "ADDRESS      NODE      IDENTITY                                        PROTOCOL  AS             COLLECTION  SENT  ACKED  UNACKED  LAST NACK",
      "192.0.2.1:1  istiod-1  spiffe://example.org/ns/istio-system/sa/istiod  ads       istio, wave 2  t           -     -      70ms     1 parked: no",
      "",
      "SINKS",
      "NAME    ADDRESS              STATE       FOR  TRIES  NEXT    LAST ERROR",
      "mesh-a  mesh-a.example:9901  unresolved                      no such host",
      "mesh-a  192.0.2.1:9901       up          5ms",
      "mesh-a  192.0.2.2:9901       waiting          3      in 5ms  refused",
      "",
      "SOURCES",
      "NAME                                      VIA      ADDRESS            STATE      FOR  LAST PUSH  RESOURCES       PROBLEM",
      "spiffe://example.org/edge/fra (edge-fra)  receive  192.0.2.9:40000    connected  5s   4s ago     ServiceEntry 3  rejected: shop/a: no host",
      "xds://hub.example:15010                   pull     hub.example:15010  waiting    9s                              connection refused",
      "",
      "CHANGES",
      "SEQ  AGE  SERVICES  RESOURCES  RESPONSES     CAUSE",
      "1    49s  +1 ~0 -0  +1 ~0 -0   1 ACK, in 1s  services.yaml",
    ],
  );
});

Deno.test("status table: fits the terminal width even with long peer fields", () => {
  const peers = peerOf({
    node: "節".repeat(200),
    identity: `spiffe://${"x".repeat(300)}`,
    subscriptions: [subscription("t", { lastNack: "no ".repeat(600) })],
  });
  for (const width of [40, 80, 100, 132, 200]) {
    for (const line of lines({ peers }, { width })) {
      assert(widthOf(line) <= width, `${width}: ${widthOf(line)} ${line}`);
    }
  }
});

Deno.test("status table: does not truncate without a terminal", () => {
  const lastNack = "no ".repeat(600).trim();
  const peers = peerOf({ subscriptions: [subscription("t", { lastNack })] });
  assertStringIncludes(lines({ peers }).join("\n"), lastNack);
});

Deno.test("status table: escapes control characters from peers", () => {
  const evil = "\x1b]0;title\x07\x1b[2J\r\nfake line\u202e";
  const all = status();
  const shown = lines(
    {
      instance: evil,
      peers: peerOf({
        node: evil,
        identity: evil,
        sink: evil,
        subscriptions: [
          subscription(evil, { sentVersion: evil, ackedVersion: evil, lastNack: evil }),
        ],
      }),
      sinks: [{ name: evil, address: evil, unresolved: evil, links: [] }],
      sources: [{ ...all.sources[0]!, name: evil, refused: { at: all.startedAt, message: evil } }],
      alerts: [{ kind: evil, since: all.startedAt, message: evil }],
      events: [{ ...all.events[0]!, causes: [{ kind: "source", name: evil }] }],
    },
    { verbose: true },
  );
  // deno-lint-ignore no-control-regex
  for (const line of shown) assert(!/[\x00-\x1f\x7f-\x9f\u202e]/.test(line), JSON.stringify(line));
});

Deno.test("status table: emits colours only if they are enabled", () => {
  assert(!lines().join("").includes("\x1b"));
  assertStringIncludes(lines({}, { colours: true }).join("\n"), "\x1b[32mup\x1b[0m");
});

Deno.test("status table: shows the worst subscription, or all of them with -V", () => {
  const subscriptions = [
    subscription("networking.istio.io/v1/Gateway", { sentVersion: "g1", ackedVersion: "g1" }),
    subscription("networking.istio.io/v1/ServiceEntry", {
      sentVersion: "0123456789abcdef",
      ackedVersion: "fedcba9876543210",
      pending: true,
    }),
  ];
  const one = lines({ peers: peerOf({ subscriptions }) });
  const at = one.indexOf("PEERS");
  assertEquals(one[at + 3], "");
  assertStringIncludes(one[at + 2]!, "ServiceEntry +1  01234567  fedcba98");
  const each = lines({ peers: peerOf({ subscriptions }) }, { verbose: true });
  assertEquals(each.slice(at + 3, at + 5).map((line) => line.trim().split(/ +/)), [
    ["Gateway", "g1", "g1"],
    ["ServiceEntry", "01234567", "fedcba98", "pending"],
  ]);
  const refused = [
    subscriptions[1]!,
    subscription("security.istio.io/v1/PeerAuthentication", { lastNack: "x" }),
  ];
  assertStringIncludes(lines({ peers: peerOf({ subscriptions: refused }) })[at + 2]!, "PeerAuth");
});

Deno.test("status table: shows certificates that expire soon or have expired", () => {
  const one = { use: "listen", subject: "CN=a" };
  const after = (days: number) => new Date(NOW + days * 86_400_000).toISOString();
  const shown = (certificates: Status["certificates"]) =>
    lines({ certificates }).filter((line) => line.startsWith("the certificate"));
  assertEquals(shown([{ ...one, notAfter: after(31) }]), []);
  assertEquals(shown([{ ...one, notAfter: after(10) }]), [
    "the certificate for listen (CN=a) expires in 10d; to renew it, see `pinnace certs renew --help`",
  ]);
  assertEquals(shown([{ ...one, notAfter: after(-2) }]), [
    `the certificate for listen (CN=a) expired 2d ago; ${checkClock(NOW)}; if that is right, ` +
    "to renew it, see `pinnace certs renew --help`",
  ]);
  const expired = { ...one, notAfter: after(-2) };
  const problem = "the certificate CN=a expired on 2020-01-01";
  assertEquals(shown([{ ...expired, problem }]), shown([expired]));
  const expiring = { ...one, notAfter: after(2) };
  const soon = "the certificate CN=a expires on 2020-01-05";
  assertEquals(shown([{ ...expiring, problem: soon }]), shown([expiring]));
  assertEquals(shown([{ ...expired, problem: "no such file" }]), [
    "the certificate for listen is unusable: no such file",
  ]);
});

/** Returns 50 peers, of which two near the end have problems. */
function manyPeers(): Status["peers"] {
  const [{ oldestUnackedMs: _, ...peer }] = status().peers as [Status["peers"][number]];
  const healthy = subscription("istio/networking/v1alpha3/serviceentries", { sentVersion: "1" });
  const peers: Status["peers"] = Array.from({ length: 50 }, (_, key) => ({
    ...{ ...peer, key, wave: 1, node: `sink-${key}`, address: `192.0.2.${key}:40000` },
    ...{ protocol: "mesh-config-incremental", identity: `spiffe://example.org/sink/${key}` },
    subscriptions: [healthy],
  }));
  peers[40] = { ...peers[40]!, oldestUnackedMs: 75_000 };
  peers[45] = { ...peers[45]!, subscriptions: [{ ...healthy, lastNack: "shop/a: no host" }] };
  return peers;
}

Deno.test("status table: lists peers with problems first, with a detail line if narrow", () => {
  const narrow = lines({ peers: manyPeers() }, { width: 80 });
  const at = narrow.indexOf("PEERS");
  assertMatch(narrow[at + 1]!, /^ADDRESS .* ACKED {2,}UNACKED$/);
  assertMatch(narrow[at + 2]!, /^192\.0\.2\.45:/);
  assertEquals(narrow[at + 3], "  last NACK: shop/a: no host, spiffe://example.org/sink/45");
  assertMatch(narrow[at + 4]!, /^192\.0\.2\.40:.* 1m15s$/);
  assertEquals(narrow[at + 5], "  unacked for 1m15s, spiffe://example.org/sink/40");
  assertMatch(narrow[at + 6]!, /^192\.0\.2\.0:/);
  assertMatch(narrow[at + 7]!, /^192\.0\.2\.1:/); // a healthy peer has no detail line
  assertStringIncludes(narrow.join("\n"), "  rejected: shop/a: no host\n"); // a source's detail line

  const wide = lines({ peers: manyPeers() }, { width: 200 });
  assertMatch(wide[wide.indexOf("PEERS") + 2]!, /^192\.0\.2\.45:.* shop\/a: no host$/);
  assertMatch(wide[wide.indexOf("PEERS") + 3]!, /^192\.0\.2\.40:.* 1m15s$/);
});

Deno.test("status table: shows every section on a small screen and counts hidden rows", () => {
  const shown = lines({ peers: manyPeers(), certificates: [] }, { width: 80, rows: 24 });
  assertEquals(shown.length, 24);
  const text = shown.join("\n");
  for (const title of ["PEERS  … 48 more\n", "\nSINKS", "\nSOURCES", "\nCHANGES"]) {
    assertStringIncludes(text, title);
  }
  assertStringIncludes(text, "  last NACK: shop/a");
});

Deno.test("status table: marks ports that are not open or not accepting connections", () => {
  const port = { address: "a:1", use: "peers", tls: true, alive: false } as const;
  const [head] = lines({ listen: [{ ...port, problem: "no tls.crt" }, { ...port, tls: false }] });
  assertStringIncludes(
    head!,
    "listening on a:1 (TLS, not open yet), a:1 (not accepting connections)",
  );
});

Deno.test("status table: reports that no snapshot is published yet", () => {
  const { snapshot: _, reload: __, ...bare } = status();
  const empty = { peers: [], sinks: [], sources: [], events: [], certificates: [], alerts: [] };
  assertEquals(statusLines({ ...bare, ...empty, findings: [], listen: [] }, PLAIN), [
    "edge-1  pinnace 1.0.0, up 1m, no `listen` address",
    "no snapshot published yet",
  ]);
});

Deno.test("status table: renders 10,000 peers in linear time", () => {
  const [peer] = status().peers;
  assertLinearCost(10_000, (length) => {
    const peers = Array.from({ length }, (_, key) => ({ ...peer!, key }));
    return () => assert(lines({ peers }, { width: 100 }).length > length);
  });
});

Deno.test("status table: lists run-time findings instead of pointing to validate", () => {
  const warning = { severity: "warning", rule: "kubernetes/service-host", message: "w" } as const;
  const error = { severity: "error", rule: "kubernetes/name-conflict", message: "taken" } as const;
  const { findings } = buildStatus({
    ...statusSources(),
    reload: { at: NOW - 10, ok: true, durationMs: 1, findings: [] },
    findings: [...Array(12).fill(warning), { ...error, subject: "shop/a", hint: "rename it" }],
  });
  const text = lines({ findings }).join("\n");
  assertStringIncludes(text, "ago: OK\nrun-time findings: 1 error, 12 warnings; omit --watch to");
  assertMatch(text, /MESSAGE\nerror +\S+ +shop\/a +taken; rename it\n(warning .*\n){4}\nPEERS/);
  assertMatch(lines({ findings }, { verbose: true }).join("\n"), /(warning .*\n){12}\nPEERS/);
});

Deno.test("status table: a sink has one row per address, and no name as its address", () => {
  const since = new Date(0).toISOString();
  const link = (address: string, state: "up" | "dialling") => ({ address, state, attempts: 0 });
  const behind = (reason: string) => ({ behind: { since, reason } });
  const sinks = [
    {
      name: "a",
      address: "a:1",
      ...behind("y:1: late"),
      links: [link("x:1", "up"), link("y:1", "up")],
    },
    { name: "b", address: "b", ...behind("not connected"), links: [link("b", "dialling")] },
  ];
  const all = statusLines({ ...status(), sinks }, { now: 1000, colours: false, verbose: false });
  const rows = all.slice(all.indexOf("SINKS") + 2, all.indexOf("SOURCES") - 1);
  assertEquals(rows.map((row) => row.replace(/ +/g, " ")), [
    "a x:1 up",
    "a y:1 behind 1s late",
    "b - dialling",
  ]);
});

Deno.test("status table: shows the problem that a connected edge reports", () => {
  const { held: _held, refused: _refused, ...source } = status().sources[0]!;
  const report = { version: "0.3.0", state: "error", problem: "a.yaml:3:5: wrong" };
  assertMatch(lines({ sources: [{ ...source, report }] }).join("\n"), /connected .*a.yaml:3:5/);
});

Deno.test("status table: warns of a self-renewing certificate only once the renewal is overdue", () => {
  const certificates = [{
    use: "sink a",
    subject: "fra",
    notAfter: "2026-01-04T00:00:00Z",
    warnAt: "2026-01-03T00:00:00Z",
  }];
  const warns = (now: number) => lines({ certificates }, { now }).join().includes("expires in");
  assertEquals([NOW, Date.UTC(2026, 0, 3)].map(warns), [false, true]);
});
