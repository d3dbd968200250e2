// timing: none
/** Unit tests of packaging/monitoring/alerts.yaml, run by promtool. */
import { assertEquals } from "@std/assert";
import { dump, load } from "js-yaml";
import { TempFolder } from "../core/net/tls/certificates.ts";
import { promtool, RULES_FILE } from "./lib/monitoring.ts";
import { ALERT_KINDS, ALERTS } from "../../lib/base/model/alerts.ts";

/** Series in promtool's notation, with one value a minute. */
type Series = Readonly<Record<string, string>>;

/** The only alert that these series fire, from one minute to another. */
interface Case {
  readonly series: Series;
  readonly fires?: readonly [alert: string, first: number, last: number];
  readonly severity?: string;
}

const MINUTES = 100;
const steady = (value: number) => `${value}x${MINUTES}`;

/** A gauge that has the bad value from minute 20 to minute 89. */
const outage = (good: number, bad: number) => `${good}x19 ${bad}x69 ${good}x10`;

/** A gauge that has the bad value in minute 20 only. */
const blip = (good: number, bad: number) => `${good}x19 ${bad} ${good}x79`;

/** A counter that rises once, in minute 20. */
const EVENT = "3x19 4x80";

const BEHIND = 'pinnace_sink_behind_seconds{sink="hub"}';
const CERTIFICATE = 'pinnace_certificate_not_after_seconds{use="listen"}';
const CONNECTED = 'pinnace_source_connected{source="fra"}';
const REFUSALS = 'pinnace_source_refusals_total{source="fra"}';
const UNSAVED = 'pinnace_source_save_failures_total{source="fra"}';
const FAILED = 'pinnace_webhook_notices_total{result="failed"}';
const WEEK = 7 * 86400;

const HEALTHY: Series = {
  up: steady(1),
  pinnace_build_info: steady(1),
  process_start_time_seconds: steady(-86400),
  pinnace_config_reload_success: steady(1),
  pinnace_unacked_age_seconds: steady(60),
  pinnace_sources_denied_total: steady(3),
  'pinnace_webhook_notices_total{result="delivered"}': `0+1x${MINUTES}`,
  [BEHIND]: steady(60),
  [CERTIFICATE]: steady(2 * WEEK),
  [CONNECTED]: steady(1),
  [REFUSALS]: steady(3),
  [UNSAVED]: steady(3),
  [FAILED]: steady(3),
  ...Object.fromEntries(ALERT_KINDS.map((kind) => [`pinnace_alerts{kind="${kind}"}`, steady(0)])),
};

/** The rule of each kind in `pinnace_alerts`, and its delay in minutes. */
const KINDS: Readonly<
  Record<
    Exclude<
      keyof typeof ALERTS,
      "sinkBehind" | "sourceDown" | "configInvalid" | "certificateExpiring"
    >,
    [string, number]
  >
> = {
  certificateUntrusted: ["CertificateUntrusted", 1],
  checksBlocked: ["ChecksBlocked", 5],
  configIncomplete: ["ConfigIncomplete", 1],
  failingOpen: ["FailingOpen", 1],
  held: ["Held", 0],
  istiodGone: ["IstiodGone", 0],
  noPrimary: ["NoPrimary", 0],
  severalPrimaries: ["SeveralPrimaries", 0],
  notDurable: ["StoreFailing", 5],
  pinned: ["Pinned", 60],
  refused: ["Refused", 1],
  restoreFailed: ["StateLost", 0],
  rolloutLost: ["StateLost", 0],
  rolloutUnsaved: ["StoreFailing", 5],
  saveFailed: ["StoreFailing", 5],
  saveSlow: ["StoreFailing", 5],
  staleSource: ["StaleSource", 5],
  exceedsGrants: ["ExceedsGrants", 5],
  hostContested: ["HostContested", 5],
  storeUnwritable: ["StoreFailing", 5],
  tunnelDown: ["TunnelDown", 1],
  verifyFailed: ["VerifyFailed", 5],
  enrolmentFailed: ["EnrolmentFailed", 0],
  warmupExpired: ["WarmupExpired", 0],
  waveStalled: ["WaveStalled", 5],
  waveStopped: ["WaveStopped", 0],
  waveWaiting: ["WaveWaiting", 60],
};

/** A metric of the site `ams` on as many replicas as there are values. */
function onReplicas(metric: string, ...values: string[]): Series {
  return Object.fromEntries(values.flatMap((series, index) => {
    const target = `job="mesh",instance="rx-${index}:15014",pod="rx-${index}"`;
    return [
      [`pinnace_replica{${target}}`, steady(1)],
      [`${metric}{${target},source="ams"}`, series],
    ];
  }));
}

const CASES: readonly Case[] = [
  {
    series: onReplicas("pinnace_source_connected", outage(1, 0), outage(1, 0)),
    fires: ["SourceDown", 30, 89],
  },
  // A replica is replaced while the alert is pending.
  {
    series: onReplicas("pinnace_source_connected", "1x19 0x5 stale", "_x25 0x64 1x10"),
    fires: ["SourceDown", 30, 89],
  },
  // The site has moved, and its first replica cannot see that.
  { series: onReplicas("pinnace_source_connected", outage(1, 0), steady(1)) },
  // Instances that are not replicas do not stand in for each other.
  {
    series: {
      'pinnace_source_connected{job="mesh",instance="other:1",source="fra"}': outage(1, 0),
    },
    fires: ["SourceDown", 30, 89],
  },
  {
    series: onReplicas("pinnace_site_error", outage(0, 1), outage(0, 1)),
    fires: ["SiteError", 25, 89],
  },
  {
    series: onReplicas("pinnace_site_warnings", outage(0, 2), outage(0, 2)),
    fires: ["SiteWarning", 35, 89],
  },
  {
    series: onReplicas("pinnace_site_standby_ready", outage(1, 0), outage(1, 0)),
    fires: ["StandbyNotReady", 25, 89],
  },
  {
    series: onReplicas("pinnace_site_certificate_expiring", outage(0, 1), outage(0, 1)),
    fires: ["SiteCertificateExpiring", 25, 89],
  },
  {
    series: onReplicas("pinnace_fleet_incomplete", outage(0, 1), outage(0, 1)),
    fires: ["FleetIncomplete", 30, 89],
  },
  {
    series: onReplicas("pinnace_site_tunnel_up", outage(1, 0), outage(1, 0)),
    fires: ["SiteTunnelDown", 22, 89],
  },
  { series: {} },
  ...Object.entries(KINDS).map(([kind, [alert, delay]]): Case => ({
    series: { [`pinnace_alerts{kind="${kind}"}`]: outage(0, 1) },
    fires: [alert, 20 + delay, 89],
    severity: ALERTS[kind as keyof typeof KINDS].severity,
  })),
  {
    series: { [BEHIND]: outage(0, 61), 'pinnace_alerts{kind="sinkBehind"}': outage(0, 1) },
    fires: ["SinkBehind", 21, 89],
    severity: ALERTS.sinkBehind.severity,
  },
  { series: { up: outage(1, 0), pinnace_build_info: "1x19 stale" }, fires: ["Down", 22, 89] },
  { series: { 'up{job="pinnace",instance="new:1"}': outage(1, 0) }, fires: ["Down", 22, 89] },
  { series: { 'up{job="mesh",instance="istiod:1"}': outage(1, 0) } },
  { series: { pinnace_config_reload_success: outage(1, 0) }, fires: ["ConfigInvalid", 25, 89] },
  { series: { pinnace_unacked_age_seconds: outage(0, 61) }, fires: ["PeerUnresponsive", 22, 89] },
  { series: { [CONNECTED]: outage(1, 0) }, fires: ["SourceDown", 30, 89] },
  {
    series: { [CONNECTED]: outage(1, 0), 'pinnace_alerts{kind="sourceDown"}': outage(0, 1) },
    fires: ["SourceDown", 30, 89],
    severity: ALERTS.sourceDown.severity,
  },
  { series: { [CERTIFICATE]: outage(2 * WEEK, WEEK) }, fires: ["CertificateExpiring", 25, 89] },
  { series: { [CERTIFICATE]: outage(2 * WEEK, 0) }, fires: ["CertificateExpired", 20, 89] },
  {
    series: { pinnace_health_withdrawn_endpoints: outage(0, 1) },
    fires: ["EndpointWithdrawn", 35, 89],
  },
  { series: { [REFUSALS]: EVENT }, fires: ["SourceRejected", 20, 34] },
  // The first push of a new source is rejected, on an old process and then on a new one.
  { series: { [REFUSALS]: "_x20 1x80" }, fires: ["SourceRejected", 20, 34] },
  {
    series: {
      [REFUSALS]: "_x20 1x80",
      pinnace_build_info: "_x20 1x80",
      process_start_time_seconds: "_x20 1190x80",
    },
    fires: ["SourceRejected", 20, 34],
  },
  { series: { [UNSAVED]: EVENT }, fires: ["SourceUnsaved", 20, 34] },
  { series: { pinnace_sources_denied_total: EVENT }, fires: ["SourceDenied", 20, 34] },
  { series: { [FAILED]: "0x19 1+1x9 10x70" }, fires: ["WebhookFailing", 25, 38] },
  // A restart resets the counters, and interrupts everything for a moment.
  {
    series: {
      up: blip(1, 0),
      pinnace_config_reload_success: blip(1, 0),
      pinnace_unacked_age_seconds: blip(0, 100),
      pinnace_sources_denied_total: "3x19 0x80",
      [BEHIND]: blip(0, 100),
      [CONNECTED]: blip(1, 0),
      [REFUSALS]: "3x19 0x80",
      [FAILED]: "3x19 0x80",
    },
  },
];

/** Adds the labels that Prometheus gives to a target, unless the series has them. */
function scraped(series: string): string {
  if (series.includes("job=")) return series;
  const target = 'job="mesh",instance="edge:15014"';
  return series.endsWith("}") ? series.replace("{", `{${target},`) : `${series}{${target}}`;
}

/**
 * Checks every fifth minute, and those around the start and end of the alert. The last minute is
 * left out, because Prometheus 2 and 3 differ on whether a range includes its start.
 */
function promtoolTest({ series, fires, severity }: Case, index: number) {
  const [alert, first = -2, last = -2] = fires ?? [];
  const by = severity === undefined ? "alertname" : "alertname, severity";
  const labels = `{alertname="Pinnace${alert}"${severity ? `, severity="${severity}"` : ""}}`;
  const minutes = Array.from({ length: MINUTES }, (_, minute) => minute)
    .filter((minute) =>
      minute % 5 === 0 || [first - 1, first, last - 1, last + 1].includes(minute)
    );
  return {
    name: `case ${index}: ${Object.keys(series).join(", ")}`,
    interval: "1m",
    input_series: Object.entries({ ...HEALTHY, ...series })
      .map(([name, values]) => ({ series: scraped(name), values })),
    promql_expr_test: minutes.map((minute) => ({
      expr: `count by (${by}) (ALERTS{alertstate="firing"})`,
      eval_time: `${minute}m`,
      exp_samples: minute >= first && minute <= last ? [{ labels, value: 1 }] : [],
    })),
  };
}

Deno.test("alert rules: each fires when it should, and not otherwise", async () => {
  await promtool(["check", "rules", "--lint-fatal", RULES_FILE]);
  const { groups } = load(await Deno.readTextFile(RULES_FILE)) as {
    groups: { rules: { alert: string }[] }[];
  };
  assertEquals(
    [...new Set(CASES.flatMap(({ fires }) => fires ? [`Pinnace${fires[0]}`] : []))].sort(),
    groups.flatMap(({ rules }) => rules.map(({ alert }) => alert)).sort(),
  );
  await using folder = await TempFolder.create();
  const tests = dump({ rule_files: [RULES_FILE], tests: CASES.map(promtoolTest) });
  await promtool(["test", "rules", await folder.write("tests.yaml", tests)]);
});
