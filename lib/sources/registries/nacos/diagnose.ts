/**
 * The steps of `pinnace check` for a `nacos` source. They test each server, and read the services
 * from the first that works.
 */
import { errorMessage } from "../../../base/util/error_message.ts";
import { formatHostPort } from "../../../base/util/host_port.ts";
import { listFirst, plural } from "../../../base/util/text.ts";
import type { SourceSettings } from "../../../base/model/settings.ts";
import { connectTcp } from "../../../core/net/dial/tcp.ts";
import { connectionSteps, diagnoseDial } from "../../../core/plugin/diagnosis/dial_steps.ts";
import type { CheckedAddress } from "../../../core/plugin/diagnosis/endpoint.ts";
import { within } from "../../../core/plugin/diagnosis/network.ts";
import {
  type CheckStep,
  type DiagnosisContext,
  failed,
  hasFailure,
  ok,
  untilFailure,
  warning,
} from "../../../core/plugin/diagnosis/step.ts";
import { serviceSteps, unmatchedSteps } from "../common/diagnose.ts";
import { emptyHint, InitialState, permissionHint, selected } from "./client.ts";
import {
  Connection,
  type ConnectionOptions,
  Refusal,
  REQUEST_PATH,
  TIMEOUT,
  UNREGISTERED,
} from "./connection.ts";
import type { NacosConfig } from "./keys.ts";
import { Login, LoginError, readCredentials } from "./login.ts";
import { isForbidden, Naming } from "./naming.ts";
import { decodePayload, encodePayload } from "./payload.ts";
import { DEFAULT_PORT, GRPC_OFFSET } from "./servers.ts";
import { type NacosTarget, targetsOf } from "./targets.ts";
import { explainEmpty } from "./typos.ts";
import { NamespaceWatch } from "./watch.ts";
import { lacksMethod } from "../../../core/net/dial/dial_failure.ts";

type Config = NacosConfig & SourceSettings;

const CONSOLE_PORT = 8080;

const GRPC_PROXY_REMEDY =
  "Nacos needs all calls of a client on one connection, which a gRPC proxy does not keep; " +
  "pass the gRPC port through as TCP, in nginx with `stream` in place of `grpc_pass`";

/** Implements `Source.diagnose`. Its subscriptions end with its connections. */
export async function diagnose(
  config: Config,
  context: DiagnosisContext,
): Promise<readonly CheckStep[]> {
  const targets = targetsOf(config, context.folder);
  const over = new AbortController();
  const options = { clock: context.clock, timeout: context.timeout, signal: over.signal };
  try {
    const { credentials } = targets[0]!;
    // The password is not passed to `hide`: no login response is quoted, and masking a common one
    // such as "nacos" throughout the report would reveal it.
    if (credentials !== undefined) await readCredentials(credentials);
    const results = await Promise.all(targets.map(async (target) => {
      const login = new Login(target, options);
      return { target, login, steps: await serverSteps(target, config, login, context) };
    }));
    const working = results.find(({ steps }) => !hasFailure(steps));
    const steps = results.flatMap(({ target, steps }) =>
      steps.map((step): CheckStep => ({
        ...(targets.length > 1 && { address: target.name }),
        ...step,
        ...(step.status === "failed" && working && {
          status: "warning",
          detail: `${step.detail}; Pinnace uses ${working.target.name} instead`,
        }),
      }))
    );
    if (working === undefined) return steps;
    return [...steps, ...await readSteps(working.target, working.login, config, context, options)];
  } catch (error) {
    return [loginFailure(error)];
  } finally {
    over.abort();
  }
}

async function serverSteps(
  target: NacosTarget,
  { tls }: Config,
  login: Login,
  context: DiagnosisContext,
): Promise<readonly CheckStep[]> {
  const { grpc, name } = target;
  // `diagnoseDial` expands the paths of `tls` itself.
  const secure = grpc.tls && { tls: tls ?? grpc.tls };
  const settings = { address: formatHostPort(grpc.host, grpc.port), headers: {}, ...secure };
  const steps = await diagnoseDial(settings, context, {
    headers: (headers) => headers,
    deadline: TIMEOUT,
    test: (endpoint) => grpcSteps(target, endpoint),
    isDispensable: (_host, working) => working.length > 0,
  });
  if (hasFailure(steps)) return steps;
  try {
    const token = await login.token();
    if (token === undefined) return steps;
    context.hide(token);
    return [...steps, ok("login", `logged in at the HTTP port ${name}`)];
  } catch (error) {
    return [...steps, loginFailure(error)];
  }
}

function loginFailure(error: unknown): CheckStep {
  if (error instanceof LoginError) return failed(error.step, error.detail, error.remedy);
  throw error;
}

async function grpcSteps(
  target: NacosTarget,
  endpoint: CheckedAddress,
): Promise<readonly CheckStep[]> {
  const request = encodePayload({ type: "ServerCheckRequest", body: {} });
  const outcome = await endpoint.call(REQUEST_PATH, request);
  const isOtherService = lacksMethod(outcome.failure);
  const steps = await connectionSteps(endpoint, outcome, isOtherService);
  const last = steps.at(-1)!;
  if (last.step === "tcp" && last.status === "failed") {
    return [...steps.slice(0, -1), await explainClosedPort(target, endpoint, last)];
  }
  return untilFailure([...steps, protocolStep(endpoint.address, outcome.response)]);
}

function protocolStep(address: string, response: Uint8Array = new Uint8Array()): CheckStep {
  try {
    const { resultCode, message } = decodePayload(response).body;
    if (resultCode === 200) return ok("protocol", `${address} is the gRPC port of a Nacos server`);
    return failed("protocol", `Nacos is not ready: ${message}`, "try again, or read its log");
  } catch {
    const remedy = `give the HTTP port of Nacos, and \`grpcPort\` unless it is ${GRPC_OFFSET} more`;
    return failed("protocol", `the gRPC server at ${address} is not Nacos`, remedy);
  }
}

/** Users give the HTTP port, and often do not know that a second port must be reachable. */
async function explainClosedPort(
  { server: { port, grpcPort } }: NacosTarget,
  { host, timeout, context }: CheckedAddress,
  step: CheckStep,
): Promise<CheckStep> {
  const detail = `the gRPC port is not reachable: ${step.detail}`;
  if (port === DEFAULT_PORT + GRPC_OFFSET && grpcPort === port + GRPC_OFFSET) {
    const remedy = `${port} is Nacos's usual gRPC port: give the HTTP port, ${DEFAULT_PORT}`;
    return failed("tcp", detail, remedy);
  }
  const isHttpOpen = await within(timeout, context.clock, (end) => connectTcp({ host, port }, end))
    .then((socket) => (socket.destroy(), true), () => false);
  if (!isHttpOpen) return { ...step, detail: `${detail}; neither is the HTTP port ${port}` };
  const otherwise = port === CONSOLE_PORT
    ? `if ${port} is the console of Nacos 3, give the server's port, ${DEFAULT_PORT}`
    : "Nacos 1.x has no gRPC port";
  return failed(
    "tcp",
    `${detail}; the HTTP port ${port} is open`,
    `open or publish port ${grpcPort} too, or set \`grpcPort\`; ${otherwise}`,
  );
}

async function readSteps(
  target: NacosTarget,
  login: Login,
  config: Config,
  context: DiagnosisContext,
  options: ConnectionOptions,
): Promise<readonly CheckStep[]> {
  const state = new InitialState();
  const warnings: CheckStep[] = [];
  const lists: string[][] = [];
  for (const namespace of new Set(config.nacosNamespaces)) {
    let what = `connect for the namespace ${namespace}`;
    try {
      const naming = new Naming(await Connection.open(target.grpc, options), login, namespace);
      const watch = new NamespaceWatch(naming, state);
      const empty: string[] = [];
      for (const group of new Set(config.groups)) {
        what = `list the group ${group} of the namespace ${namespace}`;
        const listed = await naming.list(group);
        lists.push([...listed]);
        if (listed.size === 0) empty.push(group);
        await watch.refresh(group, selected(config, listed));
      }
      warnings.push(...await explainEmpty(target, naming, empty, options));
    } catch (error) {
      const detail = `cannot ${what}: ${errorMessage(error)}`;
      if (isForbidden(error)) {
        return [failed("authorization", detail, permissionHint(target, namespace))];
      }
      const isProxied = error instanceof Refusal && error.code === UNREGISTERED;
      const remedy = isProxied ? GRPC_PROXY_REMEDY : "try again, or read the log of Nacos";
      return [failed("protocol", detail, remedy)];
    }
  }
  return [
    ok("authorization", "Nacos lets this client list services"),
    ...warnings,
    ...unmatchedSteps(config, lists.flat()),
    ...unreadableSteps(state),
    ...serviceSteps(config, context, [...state.services.values()], {
      emptyHint: emptyHint(config),
    }),
  ];
}

function unreadableSteps({ failures }: InitialState): CheckStep[] {
  const [first] = failures.values();
  if (first === undefined) return [];
  const names = `${plural(failures.size, "service")} (${listFirst([...failures.keys()], 3)})`;
  const remedy = "check the user's permissions and the log of Nacos, or narrow `services`";
  return [warning("services", `cannot read ${names}: ${first[1]}`, remedy)];
}
