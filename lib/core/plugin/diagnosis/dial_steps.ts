/** Tests the path to each address of a gRPC sink or source. */
import { errorMessage } from "../../../base/util/error_message.ts";
import { formatHostPort } from "../../../base/util/host_port.ts";
import { forEachConcurrently } from "../../../base/util/semaphore.ts";
import { readToken } from "../../../base/util/token_file.ts";
import { processEnvironment } from "../../config/settings/expand.ts";
import { looksSecret } from "../../config/settings/literal_secrets.ts";
import { selectProxy } from "../../config/settings/proxy.ts";
import type { DialSettings } from "../../../base/model/settings.ts";
import type { DialTarget } from "../../net/dial/dial_target.ts";
import { targetOf } from "../../net/dial/targets.ts";
import { readClientTls } from "../../net/tls/client_tls.ts";
import { TlsFilesError } from "../../net/tls/tls_files.ts";
import { explainFailure } from "./causes.ts";
import { type CallOutcome, CheckedAddress } from "./endpoint.ts";
import { lookUp } from "./network.ts";
import { type CheckStep, type DiagnosisContext, failed, hasFailure, ok } from "./step.ts";

/** The parts of a check that depend on the protocol. */
export interface GrpcCheck {
  /** Replace the configured headers. */
  readonly headers: (configured: DialTarget["headers"]) => DialTarget["headers"];
  /** The time that `run` allows for a connection, in milliseconds. */
  readonly deadline: number;
  /** Returns the steps of one address, from {@link connectionSteps} on. */
  readonly test: (endpoint: CheckedAddress) => Promise<readonly CheckStep[]>;
  /** Whether `run` copes with this address being unreachable, given those that work. */
  readonly isDispensable: (host: string, working: readonly string[]) => boolean;
}

/** The addresses of one entry that are tested at once. */
const MAX_PARALLEL = 8;

/** Returns the steps of an entry: its files, its name, and then each of its addresses. */
export async function diagnoseDial(
  settings: DialSettings,
  context: DiagnosisContext,
  { headers, deadline, test, isDispensable }: GrpcCheck,
): Promise<readonly CheckStep[]> {
  const configured = targetOf(settings, context.folder);
  const target = { ...configured, headers: headers(configured.headers) };
  hideSecrets(settings, target, context);
  const files = await readFiles(target, context);
  if (hasFailure(files)) return files;
  const dns = target.proxy === undefined
    ? await lookUp(target.host, "the address", context)
    : await lookUp(target.proxy.host, "the proxy URL", context);
  if (dns.step.status === "failed") return withProxyHint([...files, dns.step], settings, target);
  const hosts = target.proxy === undefined ? dns.addresses : [target.host];
  const results = new Map<string, readonly CheckStep[]>();
  await forEachConcurrently(hosts, MAX_PARALLEL, async (host) => {
    results.set(host, await test(new CheckedAddress(target, host, deadline, context)));
  });
  const working = hosts.filter((host) => !hasFailure(results.get(host)!));
  const steps = hosts.flatMap((host) =>
    results.get(host)!.map((step): CheckStep => ({
      ...step,
      ...(step.status === "failed" && isDispensable(host, working) && {
        status: "warning",
        detail: `${step.detail}; Pinnace uses ${working[0]} instead`,
      }),
      ...(hosts.length > 1 && { address: formatHostPort(host, target.port) }),
    }))
  );
  return withProxyHint([...files, dns.step, ...steps], settings, target);
}

/**
 * Returns the steps of a call up to the point where the server answered it. If the call has a
 * `failure` that the caller did not expect, the last step explains it.
 */
export async function connectionSteps(
  endpoint: CheckedAddress,
  outcome: CallOutcome,
  isExpected: boolean,
): Promise<readonly CheckStep[]> {
  const { target: { proxy, tls, host }, address, deadline } = endpoint;
  const via = proxy && formatHostPort(proxy.host, proxy.port);
  const path = [
    ...(via ? [ok("proxy", `connected to ${via}`)] : []),
    ok("tcp", via ? `the proxy connected to ${address}` : `connected to ${address}`),
    ...(tls ? [ok("tls", `the certificate is valid for ${tls.serverName ?? host}`)] : []),
  ];
  const { connectTime = 0 } = outcome;
  const failure = outcome.failure !== undefined && !isExpected
    ? await explainFailure(endpoint, outcome)
    : connectTime > deadline && slowConnection(connectTime, deadline);
  if (!failure) return path;
  const at = path.findIndex(({ step }) => step === failure.step);
  return [...path.slice(0, failure.step === "files" ? 0 : at < 0 ? undefined : at), failure];
}

function slowConnection(time: number, deadline: number): CheckStep {
  return failed(
    "protocol",
    `connecting took ${(time / 1000).toFixed(1)} s, and Pinnace allows ${deadline / 1000} s`,
    "look for packet loss, or an overloaded proxy or server",
  );
}

/** Returns the step that reads the TLS files and the token, if there are any. */
export async function readFiles(
  { tls, tokenFile, host }: Pick<DialTarget, "tls" | "tokenFile" | "host">,
  context: DiagnosisContext,
): Promise<CheckStep[]> {
  try {
    const material = tls && await readClientTls(tls, host, new AbortController().signal);
    if (tokenFile !== undefined) context.hide(await readToken(tokenFile));
    const read = [
      material?.ca && "CA",
      material?.cert && "client certificate and key",
      tokenFile && "token",
    ].filter(Boolean);
    return read.length === 0 ? [] : [ok("files", `read the ${read.join(", ")}`)];
  } catch (error) {
    const remedy = error instanceof TlsFilesError
      ? error.hint
      : "correct `tokenFile`, or make that a readable file with the token on one line";
    return [failed("files", errorMessage(error), remedy)];
  }
}

/** A header counts as secret if its name suggests that, or if it comes from a variable. */
function hideSecrets(settings: DialSettings, target: DialTarget, context: DiagnosisContext): void {
  const values = Object.entries(settings.headers)
    .filter(([name, value]) => looksSecret(name) || value.includes("${"))
    .map(([name]) => target.headers[name]!);
  // A server may quote the value with or without its scheme, such as `Bearer`.
  for (const value of values) context.hide(value.replace(/^[A-Za-z]+ /, ""));
  const basic = target.proxy?.authorization?.replace("Basic ", "");
  if (basic === undefined) return;
  context.hide(basic);
  const login = new TextDecoder().decode(Uint8Array.from(atob(basic), (c) => c.charCodeAt(0)));
  context.hide(login.slice(login.indexOf(":") + 1));
}

/** Points out a proxy variable that other programs would obey, but that this entry does not. */
function withProxyHint(
  steps: readonly CheckStep[],
  { proxy }: DialSettings,
  target: DialTarget,
): readonly CheckStep[] {
  const offered = selectProxy("env", target, processEnvironment);
  if (proxy !== undefined || !offered.ok || offered.proxy === undefined) return steps;
  const hint = "HTTPS_PROXY is set, but it is used only with `proxy: env`";
  return steps.map((one) =>
    one.status === "failed" && ["dns", "tcp"].includes(one.step)
      ? { ...one, remedy: `${one.remedy}. ${hint}` }
      : one
  );
}
