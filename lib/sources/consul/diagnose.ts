/** The steps of `pinnace check` for a `consul` entry. They only read. */
import { errorMessage } from "../../base/error_message.ts";
import { formatHostPort } from "../../base/host_port.ts";
import { listFirst, plural } from "../../base/text.ts";
import { urlAddress } from "../../base/url_address.ts";
import type { SourceSettings } from "../../model/settings.ts";
import { connectTcp } from "../../net/dial/tcp.ts";
import type { HttpTarget } from "../../net/http/json_call.ts";
import { explainCertificate } from "../../plugin/diagnosis/causes.ts";
import { readFiles } from "../../plugin/diagnosis/dial_steps.ts";
import { connectFailure, lookUp, within } from "../../plugin/diagnosis/network.ts";
import {
  type DiagnosisContext,
  failed,
  hasFailure,
  ok,
  type Step,
  warning,
} from "../../plugin/diagnosis/step.ts";
import { serviceSteps, unmatchedSteps } from "../../plugin/registry/diagnose.ts";
import { ConsulApi, ResponseError, TIMEOUT } from "./api.ts";
import type { ConsulConfig } from "./config.ts";
import { Continuity } from "./continuity.ts";
import { type Changes, Mirror } from "./mirror.ts";
import { fold, SERVICES, STAMPS } from "./queries.ts";
import { readServices } from "./reader.ts";
import { RIGHTS, selectionOf, sharedKeys } from "./selection.ts";
import { addressesOf, targetOf } from "./target.ts";

type Entry = ConsulConfig & SourceSettings;

const CHECK_PORT = "check that this is the HTTP port of a Consul agent (8500, or 8501 with TLS)";

/** The steps and remedies of the errors that are not about certificates. */
const CAUSES: readonly (readonly [pattern: RegExp, step: string, remedy: string])[] = [
  [/^(?:cannot connect to )?the proxy|socks/i, "proxy", "check the proxy, or use NO_PROXY"],
  [/HTTP request to an HTTPS|sent to HTTPS|use https:\/\//, "tls", "write https:// in the address"],
  [/not speak TLS/, "tls", "write http:// in the address, or use Consul's HTTPS port"],
  [/TLS/, "tls", CHECK_PORT],
  [/HTTP 40[13]/, "authorization", `put a valid token in \`tokenFile\`; it needs ${RIGHTS}`],
  [
    /No path to datacenter/i,
    "protocol",
    "correct `datacenter`; `consul catalog datacenters` lists them",
  ],
  [/leader/, "protocol", "restore the quorum of Consul's servers, and their link to this agent"],
  [/HTTP 429/, "protocol", "raise Consul's `limits`, or those of the proxy in front of it"],
  [/HTTP 5/, "protocol", "read the log of Consul, and of any proxy in front of it"],
  [/^no answer within/, "protocol", `the port accepts connections but stays silent: ${CHECK_PORT}`],
];

/** Tests each address, and reads the services through the first that works. */
export async function diagnose(config: Entry, context: DiagnosisContext): Promise<Step[]> {
  const addresses = addressesOf(config);
  const targets = addresses.map((address) => targetOf(config, address, context.folder));
  const files = await readFiles({ ...targets[0]!, ...urlAddress(targets[0]!.url) }, context);
  if (hasFailure(files)) return files;
  const results = await Promise.all(targets.map((one) => connectionSteps(config, one, context)));
  const working = results.findIndex((steps) => !hasFailure(steps));
  const steps = results.flatMap((steps, at) =>
    steps.map((step): Step => ({
      ...step,
      ...(step.status === "failed" && working >= 0 && {
        status: "warning",
        detail: `${step.detail}; Pinnace uses ${addresses[working]} instead`,
      }),
      ...(addresses.length > 1 && { address: addresses[at]! }),
    }))
  );
  const catalog = working < 0 ? [] : await catalogSteps(config, targets[working]!, context);
  return [...files, ...steps, ...catalog];
}

async function connectionSteps(
  { datacenter }: Entry,
  target: HttpTarget,
  context: DiagnosisContext,
): Promise<Step[]> {
  const { clock, timeout = TIMEOUT } = context;
  const { url, proxy, tls } = target;
  const server = urlAddress(url);
  const { host, port } = proxy ?? server;
  const dns = await lookUp(host, proxy ? "the proxy URL" : "the address", context);
  if (dns.step.status === "failed") return [dns.step];
  const [hop, address] = [proxy ? "proxy" : "tcp", formatHostPort(host, port)] as const;
  try {
    await within(timeout, clock, async (end) => (await connectTcp({ host, port }, end)).destroy());
  } catch (error) {
    const reason = errorMessage(error instanceof AggregateError ? error.errors[0] : error);
    return [dns.step, connectFailure(hop, address, reason)];
  }
  const path = [dns.step, ok(hop, `connected to ${address}`)];
  const secure = url.protocol === "https:"
    ? [ok("tls", `the certificate is valid for ${tls?.serverName ?? server.host}`)]
    : [];
  using api = new ConsulApi(target, { datacenter, clock, timeout });
  try {
    await api.loadToken();
    const { index } = await api.read(SERVICES);
    return [...path, ...secure, ok("protocol", `Consul has a leader, and is at index ${index}`)];
  } catch (error) {
    const failure = explain(error);
    const isAnswer = error instanceof ResponseError;
    const reached = path.filter(({ step }) => step !== failure.step);
    return [...reached, ...(isAnswer ? secure : []), failure];
  }
}

async function catalogSteps(
  config: Entry,
  target: HttpTarget,
  context: DiagnosisContext,
): Promise<Step[]> {
  const { clock, timeout } = context;
  using api = new ConsulApi(target, { datacenter: config.datacenter, clock, timeout });
  const mirror = new Mirror(config, new Map());
  try {
    await api.loadToken();
    const { value: listed } = await api.read(SERVICES);
    const ids = mirror.list(listed);
    const readings = await readServices(api, new Continuity(api), mirror.wanted(ids, clock.now()));
    const { changed, unreadable } = mirror.apply(readings, clock.now());
    const problems = unreadableSteps(unreadable, changed.length === 0 ? failed : warning);
    if (hasFailure(problems)) return problems;
    const services = serviceSteps(sharedKeys(config), context, changed, selectionOf(config));
    const names = [...listed.keys()].map(fold).filter((one) => one !== "consul");
    const unmatched = unmatchedSteps({ services: config.services.map(fold) }, names);
    return [...await surveySteps(api), ...unmatched, ...services, ...problems];
  } catch (error) {
    return [explain(error)];
  }
}

function unreadableSteps(unreadable: Changes["unreadable"], toStep: typeof failed): Step[] {
  const [first] = unreadable;
  if (first === undefined) return [];
  const names = listFirst(unreadable.map(([{ names }]) => names.service!), 3);
  const [cause, remedy = "check these services in Consul"] = first[1].split("; ");
  const detail = `cannot read ${plural(unreadable.length, "service")} (${names}): ${cause}`;
  return [toStep("services", detail, remedy)];
}

async function surveySteps(api: ConsulApi): Promise<Step[]> {
  try {
    await api.read(STAMPS);
    return [];
  } catch (error) {
    const detail = `cannot read /v1/${STAMPS.path}, so changes in a large catalog are found more ` +
      `slowly: ${errorMessage(error)}`;
    return [warning("protocol", detail, "let any proxy in front of Consul pass this route")];
  }
}

function explain(error: unknown): Step {
  const message = errorMessage(error);
  const [, step = "protocol", remedy = CHECK_PORT] =
    CAUSES.find(([pattern]) => pattern.test(message)) ?? [];
  return explainCertificate(message) ?? failed(step, message, remedy);
}
