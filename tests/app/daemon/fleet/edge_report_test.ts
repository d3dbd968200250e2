import { assertEquals, assertMatch } from "@std/assert";
import { readConfig } from "../../../../lib/app/cli/read_config.ts";
import { ConfigProblems } from "../../../../lib/app/daemon/fleet/config_problems.ts";
import { buildReport, type EdgeState } from "../../../../lib/app/daemon/fleet/edge_report.ts";
import { WebhookAlerts } from "../../../../lib/app/daemon/fleet/webhook_alerts.ts";
import type { SiteReport } from "../../../../lib/base/model/fleet.ts";
import { TempFolder } from "../../../core/net/tls/certificates.ts";
import type { Finding } from "../../../../lib/base/model/finding.ts";

const configProblems = new ConfigProblems("/etc/pinnace/pinnace.yaml", "/etc/pinnace");

function reportOf(state: Partial<EdgeState>): SiteReport {
  return buildReport(
    {
      configProblems,
      findings: [],
      checks: undefined,
      outages: [],
      alerts: [],
      certificates: [],
      now: 0,
      ...state,
    },
    { sink: "hub", isFiltered: false, services: 0, has: () => false, blocks: undefined },
  );
}

/** Removes the words and the quotation marks that the patterns of the masking look for. */
function reworded(finding: Finding): Finding {
  const message = finding.message
    .replace(/is empty|has no value|not nothing|null|has no field|unknown (key|field)/g, "is odd");
  return {
    ...finding,
    message: finding.quotes ? message.replace(/(?<!\w)["`]|["`](?!\w)/g, "") : message,
  };
}

Deno.test("edge report: masks what a finding quotes, whatever its wording", async () => {
  await using folder = await TempFolder.create();
  const service = (fields: string) => `services: [{ name: a, ports: [80/HTTP], ${fields} }]`;
  const rule = (metadata: string, spec: string) =>
    "{ apiVersion: networking.istio.io/v1, kind: DestinationRule, " +
    `metadata: { name: a, ${metadata} }, spec: { host: a.example, ${spec} } }`;
  const cases = [
    [
      service("resolution: hunter"),
      "resolution must be one of NONE, STATIC, DNS, DNS_ROUND_ROBIN, DYNAMIC_DNS, not …",
    ],
    [service("labels: { pass: a,hunter }"), "… is odd"],
    [service("hunter"), "is odd …, which is odd"],
    [service("prots"), "is odd `prots`"],
    [rule("annotations: { pass: a,hunter }", ""), "… must be a string, is odd"],
    [rule("", "hunter"), "DestinationRule is odd …"],
    [rule("", "subset: []"), "DestinationRule is odd `subset`"],
    [rule("", `subsets: ${"hunter ".repeat(20)}`), "subsets must be a list, not …"],
  ];
  for (const [text, expected] of cases) {
    const { findings } = readConfig(await folder.write("pinnace.yaml", `${text}\n`));
    const [problem] = reportOf({ findings: findings.map(reworded) }).problems;
    assertEquals(problem!.message.replace(/ \[.*/, ""), expected, text);
  }
});

Deno.test("edge report: errors in real files reveal no secret and no other sink", async () => {
  await using folder = await TempFolder.create();
  const service = (fields: string) =>
    `services: [{ name: a, hosts: [a.example], ports: [80/HTTP], ${fields} }]`;
  const manifest = (fields: string) =>
    `{ apiVersion: networking.istio.io/v1, kind: DestinationRule, ${fields} }`;
  const leaks: string[] = [];
  const files = [
    "password: *hunter",
    "password: !hunter",
    "password: @hunter",
    'password: "hunter\nservices: []',
    "password: a: hunter",
    "password: hunter",
    "hunter",
    "sinks: [hunter.example]",
    "sinks: [hunter.example:1, hunter.example:1]",
    "sinks: [{ address: 'localhost:1', headers: { authorization: hunter } }]",
    "alerts: { webhook: 'https://me:hunter@localhost/' }",
    "include: ['ftp://me:hunter@localhost']",
    service("endpoints: ['postgres://me:hunter@db/x']"),
    service("endpoints: ['${REPORT_TEST}']"),
    service("endpoints: ['a${hunter!}']"),
    service("endpoints: [10.0.0.1], namespace: '${REPORT_TEST}'"),
    service("endpoints: [10.0.0.1], resolution: hunter"),
    ...["pass:hunter", "pass hunter", "pass=hunter", "pass: a,hunter", "Hunter2: 1", "a`hunter`b:c"]
      .flatMap((typo) => [
        `{ services: [], ${typo} }`,
        `sinks: [{ address: 'localhost:1', ${typo} }]`,
        service(`endpoints: [10.0.0.1], ${typo}`),
        service(`endpoints: [10.0.0.1], labels: { ${typo} }, bogus: 1`),
        service(`endpoints: [10.0.0.1], healthCheck: { http: /, headers: { ${typo} } }, bogus: 1`),
        service(`endpoints: [10.0.0.1], trafficPolicy: { ${typo} }`),
        manifest(`metadata: { name: a }, spec: { host: a.example, ${typo} }`),
        manifest(`metadata: { name: a, ${typo} }, spec: { host: a.example }`),
        manifest(`metadata: { name: a, annotations: { ${typo} } }, spec: { bogus: 1 }`),
      ]),
  ];
  Deno.env.set("REPORT_TEST", "Hunter two!");
  try {
    for (const text of files) {
      const { findings } = readConfig(await folder.write("pinnace.yaml", `${text}\n`));
      const problems = [findings, findings.map(reworded)]
        .flatMap((findings) => reportOf({ findings }).problems);
      assertEquals(problems[0]?.file, "pinnace.yaml", text);
      leaks.push(
        ...problems.map((one) => JSON.stringify(one)).filter((one) => /hunter/i.test(one)),
      );
    }
    assertEquals(leaks, []);
  } finally {
    Deno.env.delete("REPORT_TEST");
  }
});

Deno.test("edge report: an alert has only its kind", () => {
  const behind = (
    subject: string,
  ) => ({ kind: "sinkBehind", subject, since: 0, message: subject } as const);
  assertEquals(reportOf({ alerts: [behind("hub")] }).problems, []);
  assertEquals(reportOf({ alerts: [behind("other.example:1")] }).problems, [
    {
      kind: "alert",
      severity: "warning",
      subject: "sinkBehind",
      message: "A sink lacks the current data",
    },
  ]);
});

Deno.test("edge report: a self-renewing certificate is mentioned only when overdue or unusable", () => {
  const now = Date.now();
  const certificate = {
    use: "sink hub",
    subject: "fra",
    notAfter: now + 500_000,
    warnAt: now + 400_000,
  };
  const certificates = [certificate];
  const webhook = new WebhookAlerts(configProblems);
  assertEquals(reportOf({ certificates, now }).certificateExpires, undefined);
  assertEquals(webhook.poll(undefined, certificates, now), []);
  const late = now + 450_000;
  assertEquals(
    Date.parse(reportOf({ certificates, now: late }).certificateExpires!),
    certificate.notAfter,
  );
  assertMatch(webhook.poll(undefined, certificates, late)[0]!.message, /overdue/);
  assertMatch(
    reportOf({ certificates: [{ ...certificate, problem: "no key" }] }).problems[0]!.message,
    /unusable/,
  );
});

Deno.test("edge report: warns of the loopback endpoints that this sink gets", () => {
  const { problems } = reportOf({ loopbackAt: (sink) => sink === "hub" ? ["shop/a"] : [] });
  assertEquals(problems.map(({ severity, subject }) => [severity, subject]), [[
    "warning",
    "shop/a",
  ]]);
  assertMatch(problems[0]!.remedy!, /this machine's address, or turn on the tunnel/);
});
