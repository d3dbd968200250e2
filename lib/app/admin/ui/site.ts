/** The page of one site: its problems, its shared hosts, its connection and its last report. */
import { duration } from "../../../base/util/display.ts";
import {
  explainMissingSite,
  findSite,
  grantLines,
  mergeProblems,
} from "../../../sites/fleet/query.ts";
import {
  type FleetSite,
  ownerOfSite,
  type SiteProblem,
  type SiteState,
} from "../../../base/model/fleet.ts";
import { describeServiceCounts, tallyServices } from "../../../sites/fleet/reported_services.ts";
import { describeStandby } from "../../../sites/fleet/standby.ts";
import { receiverFlagsOf, withReceiverFlags } from "../receiver_commands.ts";
import { describeHosts, describeOwner, describeRole } from "../shared_host_text.ts";
import { fleetPage } from "./fleet.ts";
import {
  age,
  badge,
  brief,
  code,
  count,
  detail,
  facts,
  href,
  html,
  link,
  type Markup,
  type MarkupContent,
  note,
  prose,
  section,
  table,
  utc,
} from "./markup.ts";
import { exactly, type Page } from "./page.ts";
import type { PageInput } from "../page_input.ts";
import { incompleteNotice, lastContactOf, siteBadge, siteName } from "./site_summary.ts";
import { tunnelSection } from "./tunnel.ts";

const PROBLEM_TITLES: Readonly<Record<SiteProblem["kind"], string>> = {
  config: "Configuration",
  blocked: "Blocked object",
  health: "Health check",
  registry: "Registry",
  certificate: "Certificate",
  tunnel: "Tunnel",
  alert: "Alert",
};

const EXPLANATIONS: Readonly<Partial<Record<SiteState, MarkupContent>>> = {
  disconnected: [
    "The site is not connected. On its machine, ",
    code("pinnace check"),
    " finds the cause. If that passes, start the edge.",
  ],
  invited: [
    "The site has not joined. On its machine, run ",
    code("pinnace join"),
    " with its token.",
  ],
  revoked: ["The site may no longer connect. To admit it again, run ", code("pinnace invite"), "."],
};

export function sitePage(input: PageInput): Page | Promise<Page> {
  const { fleet, query: { name } } = input;
  if (fleet === undefined || !name) return fleetPage(input);
  const site = findSite(fleet, name);
  const back = link("fleet", "All sites");
  if (site === undefined) {
    const why = note(explainMissingSite(fleet, brief(name)));
    return {
      title: "Unknown site",
      status: 404,
      content: [html`<h1>Unknown site</h1>`, why, back],
    };
  }
  const state = siteBadge(site);
  const explanation = EXPLANATIONS[site.state];
  const panels = [
    connectionSection(site, input),
    reportSection(site),
    accessSection(site, input.now),
    tunnelSection(site, input.now),
  ];
  return {
    title: siteName(site),
    content: [
      html`<div class="heading"><h1>${site.name}</h1><p>${badge(state)}</p>${back}</div>`,
      incompleteNotice(input),
      explanation && html`<p class="alert ${state.tone}">${explanation}</p>`,
      problemSection(withReceiverFlags(site, receiverFlagsOf(input.status))),
      sharedHostSection(site),
      html`<div class="panels">${panels}</div>`,
    ],
  };
}

function problemSection({ problems, report }: FleetSite): MarkupContent {
  const omitted = report?.omitted ?? 0;
  return problems.length + omitted > 0 && section(
    "Problems",
    mergeProblems(problems).map(problemCard),
    omitted > 0 && note(`${count(omitted, "more problem")} did not fit in the report.`),
  );
}

function problemCard(problem: SiteProblem): Markup {
  const { kind, severity, message, subject, file, line, column, remedy } = problem;
  const details = facts({
    File: file && code([file, line, column].filter(Boolean).join(":")),
    Subject: subject,
    [problem.isReported ? "Site reports" : "Problem"]: prose(message),
    Remedy: prose(remedy),
  });
  return html`
    <article class="alert ${severity === "error" ? "bad" : "warn"}">
      <div class="title"><h3>${PROBLEM_TITLES[kind]}</h3><span>${severity}</span></div>
      ${details}
    </article>
  `;
}

function sharedHostSection({ sharedHosts }: FleetSite): MarkupContent {
  if (sharedHosts === undefined) return undefined;
  const rows = sharedHosts.entries.map((part) => [
    part.entry,
    describeHosts(part),
    describeOwner(part),
    badge({ tone: part.state === "serving" ? "good" : "warn", label: describeRole(part) }),
  ]);
  return section(
    "Shared hosts",
    table("Shared hosts", ["Entry", "Hosts", "Owner", "This site"], rows),
    sharedHosts.count > rows.length && note(`The first ${rows.length} of ${sharedHosts.count}.`),
  );
}

function connectionSection(site: FleetSite, { status, now }: PageInput): Markup {
  const { source, memberOf, isConnected, connectedAt, replica, certificateExpires } = site;
  const isLocal = status.sources.some(({ name, movedTo }) => name === source && !movedTo);
  return section(
    "Connection",
    facts({
      Identity: source,
      "Active machine": site.machine,
      Address: site.address,
      "Member of": memberOf && link(href("fleet", { q: exactly(memberOf) }), memberOf),
      "Last contact": lastContactOf(site, now),
      "Connected for": isConnected && connectedAt && age(connectedAt, now),
      Replica: isConnected && replica,
      Standby: describeStandby(site),
      Certificate: certificateExpires && describeExpiry(Date.parse(certificateExpires), now),
      Services: (isLocal || site.lastContact !== undefined) &&
        link(href("services", { q: exactly(ownerOfSite(site)) }), "Each with its health"),
      Delivery: isLocal && link(href("peers", { q: exactly(source) }), "Resources and last push"),
    }),
  );
}

function accessSection({ grants, invitation }: FleetSite, now: number): MarkupContent {
  if (grants === undefined && invitation === undefined) return undefined;
  const list = (granted: FleetSite["grants"]): MarkupContent =>
    granted && grantLines(granted).map((line) => html`<div>${line}</div>`);
  return section(
    "Access",
    facts({
      Grants: list(grants),
      "Open invitation": invitation && describeExpiry(Date.parse(invitation.expires), now),
      "It would grant": list(invitation?.grants),
    }),
  );
}

function describeExpiry(expires: number, now: number): MarkupContent {
  const relative = expires > now
    ? `expires in ${duration(expires - now)}`
    : `expired ${duration(now - expires)} ago`;
  return [relative, detail(utc(expires))];
}

function reportSection({ report, isConnected, lastContact }: FleetSite): Markup {
  if (report === undefined) {
    const why = isConnected || lastContact !== undefined
      ? "Other programs than Pinnace send none, so errors at the site are not known here."
      : "It sends one when it connects.";
    return section("Report", note(`The site has sent no report. ${why}`));
  }
  const { version, services, counts, health } = report;
  return section(
    isConnected ? "Report" : "Last report",
    facts({
      Version: link(href("fleet", { version }), version),
      Services: [services, detail(health && describeServiceCounts(tallyServices(health)))],
      "Configuration errors": counts.configErrors,
      "Blocked objects": counts.blockedObjects,
      "Unhealthy endpoints": counts.unhealthyEndpoints,
      "Registry outages": counts.registryOutages,
      Alerts: counts.alerts,
    }),
  );
}
