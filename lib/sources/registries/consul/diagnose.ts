/** The steps of `pinnace check` for a `consul` source. They change nothing in Consul. */
import { errorMessage } from "../../../base/util/error_message.ts";
import { formatHostPort } from "../../../base/util/host_port.ts";
import { listFirst, plural } from "../../../base/util/text.ts";
import { urlAddress } from "../../../base/util/url_address.ts";
import type { SourceSettings } from "../../../base/model/settings.ts";
import { connectTcp } from "../../../core/net/dial/tcp.ts";
import type { HttpTarget } from "../../../core/net/http/json_call.ts";
import { readFiles } from "../../../core/plugin/diagnosis/dial_steps.ts";
import { connectFailure, lookUp, within } from "../../../core/plugin/diagnosis/network.ts";
import {
  type CheckStep,
  type DiagnosisContext,
  failed,
  hasFailure,
  ok,
  warning,
} from "../../../core/plugin/diagnosis/step.ts";
import { serviceSteps, unmatchedSteps } from "../common/diagnose.ts";
import { ConsulApi, NoLeaderError, ResponseError, TIMEOUT } from "./api.ts";
import type { ConsulConfig } from "./config.ts";
import { Continuity } from "./continuity.ts";
import { type CatalogChanges, CatalogMirror } from "./mirror.ts";
import { fold, SERVICES, STAMPS } from "./queries.ts";
import { readServices } from "./reader.ts";
import { RIGHTS, selectionOf, sharedKeys } from "./selection.ts";
import { addressesOf, targetOf } from "./target.ts";
import { connectErrorOf, TimeoutError } from "../../../core/net/connect_error.ts";
import { explainConnectError } from "../../../core/plugin/diagnosis/causes.ts";

type Entry = ConsulConfig & SourceSettings;

const CHECK_PORT = "check that this is the HTTP port of a Consul agent (8500, or 8501 with TLS)";
const RESTORE_QUORUM = "restore the quorum of Consul's servers, and their link to this agent";

/** The steps and remedies of errors that only the text of Consul or a proxy tells apart. */
const CAUSES: readonly (readonly [pattern: RegExp, step: string, remedy: string])[] = [
  [
    /HTTP request to an HTTPS|sent to HTTPS|HPE_INVALID_CONSTANT/,
    "tls",
    "write https:// in the address",
  ],
  [
    /No path to datacenter/i,
    "protocol",
    "correct `datacenter`; `consul catalog datacenters` lists them",
  ],
  [/leader/, "protocol", RESTORE_QUORUM],
];

/** Tests each address, and reads the services through the first that works. */
export async function diagnose(config: Entry, context: DiagnosisContext): Promise<CheckStep[]> {
  const addresses = addressesOf(config);
  const targets = addresses.map((address) => targetOf(config, address, context.folder));
  const files = await readFiles({ ...targets[0]!, ...urlAddress(targets[0]!.url) }, context);
  if (hasFailure(files)) return files;
  const results = await Promise.all(targets.map((one) => connectionSteps(config, one, context)));
  const working = results.findIndex((steps) => !hasFailure(steps));
  const steps = results.flatMap((steps, at) =>
    steps.map((step): CheckStep => ({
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
): Promise<CheckStep[]> {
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
    const reason = errorMessage(error);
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
): Promise<CheckStep[]> {
  const { clock, timeout } = context;
  using api = new ConsulApi(target, { datacenter: config.datacenter, clock, timeout });
  const mirror = new CatalogMirror(config, new Map());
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

function unreadableSteps(
  unreadable: CatalogChanges["unreadable"],
  toStep: typeof failed,
): CheckStep[] {
  const [first] = unreadable;
  if (first === undefined) return [];
  const names = listFirst(unreadable.map(([{ names }]) => names.service!), 3);
  const [, { reason, remedy = "check these services in Consul" }] = first;
  const detail = `cannot read ${plural(unreadable.length, "service")} (${names}): ${reason}`;
  return [toStep("services", detail, remedy)];
}

async function surveySteps(api: ConsulApi): Promise<CheckStep[]> {
  try {
    await api.read(STAMPS);
    return [];
  } catch (error) {
    const detail = `cannot read /v1/${STAMPS.path}, so changes in a large catalog are found more ` +
      `slowly: ${errorMessage(error)}`;
    return [warning("protocol", detail, "let any proxy in front of Consul pass this route")];
  }
}

function explain(error: unknown): CheckStep {
  const message = errorMessage(error);
  const code = connectErrorOf(error)?.code;
  if (code === "proxy" || code === "proxyUpstream") {
    return failed("proxy", message, "check the proxy, or use NO_PROXY");
  }
  if (code === "notTls") {
    return failed("tls", message, "write http:// in the address, or use Consul's HTTPS port");
  }
  if (code !== undefined) {
    return explainConnectError(error) ??
      failed(code === "unreachable" ? "tcp" : "tls", message, CHECK_PORT);
  }
  const status = error instanceof ResponseError ? error.status : 0;
  if (status === 401 || status === 403) {
    return failed(
      "authorization",
      message,
      `put a valid token in \`tokenFile\`; it needs ${RIGHTS}`,
    );
  }
  if (error instanceof NoLeaderError) return failed("protocol", message, RESTORE_QUORUM);
  const foreignText = error instanceof ResponseError ? error.serverText : message;
  const known = CAUSES.find(([pattern]) => pattern.test(foreignText));
  if (known !== undefined) return failed(known[1], message, known[2]);
  if (status === 429) {
    return failed(
      "protocol",
      message,
      "raise Consul's `limits`, or those of the proxy in front of it",
    );
  }
  if (status >= 500) {
    return failed("protocol", message, "read the log of Consul, and of any proxy in front of it");
  }
  const silence = error instanceof TimeoutError
    ? "the port accepts connections but stays silent: "
    : "";
  return failed("protocol", message, silence + CHECK_PORT);
}
