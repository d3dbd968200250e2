/** Runs one check: resolves the name, connects directly, starts TLS and makes the request. */
import net, { type Socket } from "node:net";
import { duration } from "../../../base/util/display.ts";
import { errorMessage } from "../../../base/util/error_message.ts";
import { untilAborted } from "../../../base/util/until_aborted.ts";
import { RepeatedLogins } from "../../../core/net/dial/repeated_logins.ts";
import { addressesOrNone } from "../../../core/net/dns/missing_names.ts";
import { systemLookups } from "../../../core/net/dns/shared_lookups.ts";
import type { CheckTarget } from "../target.ts";
import { HeldLogins } from "./held_logins.ts";
import { httpRequest } from "./http1.ts";
import { mysqlRequest, stoppedResult } from "./mysql.ts";
import { sendProxyHeader } from "./proxy_header.ts";
import { closedEarly, type Exchange, headersOf, type Request } from "./request.ts";
import {
  type Attempt,
  blocked,
  cannotConnect,
  codeOf,
  connectFailure,
  failed,
  PASSED,
  type Probe,
  type ProbeResult,
} from "./result.ts";
import { confirmHandshake, type Secure, TlsCache } from "./tls.ts";

/** The parts of a check that this process must supply before it connects. */
interface Prepared {
  readonly secure?: Secure | undefined;
  readonly request?: Request | undefined;
  readonly headers?: Exchange["headers"];
  readonly logins?: { readonly held: HeldLogins; readonly repeated: RepeatedLogins };
}

/** The lowest port that systems give to outbound connections. */
const FIRST_EPHEMERAL_PORT = 32_768;

let http2: Promise<typeof import("./http2.ts")> | undefined;

/** Returns a probe that reads TLS files relative to `folder`. `resolve` may hang. */
export function networkProbe(
  folder: string,
  resolve: (host: string) => Promise<readonly string[]> = (host) => systemLookups.find(host),
): Probe {
  const tlsCache = new TlsCache(folder);
  /** The address of a name that is tried first: the last that passed, or the next untried one. */
  const preferred = new WeakMap<CheckTarget, string>();
  const logins = { held: new HeldLogins(), repeated: new RepeatedLogins() };
  const forMysql: Prepared = { request: mysqlRequest(logins.repeated), logins };

  async function prepare(target: CheckTarget): Promise<Prepared> {
    const { check } = target;
    const isHttp2 = check.kind === "grpc" || (check.kind === "http" && check.http2 === true);
    const secure = check.tls && await tlsCache.clientFor(target, isHttp2 ? "h2" : "http/1.1");
    if (check.kind === "tcp") return { secure };
    const request = isHttp2 ? (await (http2 ??= import("./http2.ts"))).http2Request : httpRequest;
    return { secure, request, headers: headersOf(check) };
  }

  /** A name passes if any of its addresses does, because clients try the others too. */
  async function checkName(
    target: CheckTarget,
    prepared: Prepared,
    attempt: Attempt,
  ): Promise<ProbeResult> {
    let addresses: readonly string[];
    try {
      addresses = await untilAborted(addressesOrNone(target.address, resolve), attempt.signal);
    } catch (error) {
      const cause = attempt.signal.aborted ? "timed out" : codeOf(error) || errorMessage(error);
      return blocked(`the DNS resolver does not work (${cause})`);
    }
    const first = Math.max(0, addresses.indexOf(preferred.get(target) ?? ""));
    let worst: ProbeResult = cannotConnect("unresolved", "the name does not exist");
    for (let tried = 0; tried < addresses.length && !attempt.signal.aborted; tried++) {
      const address = addresses[(first + tried) % addresses.length]!;
      const result = await checkAddress(address, target, prepared, attempt);
      const next = result.outcome === "passed" ? 0 : 1;
      preferred.set(target, addresses[(first + tried + next) % addresses.length]!);
      if (result.outcome === "passed") return result;
      if (informs(result) > informs(worst) || tried === 0) worst = result;
    }
    return worst;
  }

  return async (target, attempt) => {
    const { check, address } = target;
    let prepared: Prepared = target.mysql === undefined ? {} : forMysql;
    if (check.kind !== "tcp" || check.tls !== undefined) {
      try {
        prepared = await untilAborted(prepare(target), attempt.signal);
      } catch (error) {
        return blocked(attempt.signal.aborted ? "the check started too late" : errorMessage(error));
      }
    }
    return net.isIP(address) === 0
      ? await checkName(target, prepared, attempt)
      : await checkAddress(address, target, prepared, attempt);
  };
}

/** Ranks the results of a name's addresses: an answer tells more than a closed port. */
function informs(result: ProbeResult): number {
  // An address that is no longer checked may work, so the name must stay in service.
  if (result.outcome === "blocked" && result.isStopped) return 3;
  if (result.outcome !== "failed") return 0;
  return result.unconnected === undefined ? 2 : 1;
}

function checkAddress(
  address: string,
  target: CheckTarget,
  { secure, request, headers = {}, logins }: Prepared,
  { signal, reset, ignoresCa, confirmsHandshake }: Attempt,
): Promise<ProbeResult> {
  const { port, check, proxyProtocol } = target;
  const known = logins &&
    (stoppedResult(logins.repeated, address, target) ?? logins.held.resultAt(address, target));
  if (known !== undefined) return Promise.resolve(known);
  return new Promise((resolve) => {
    let stage: "connect" | "tls" | "request" = "connect";
    let secured: Socket | undefined;
    let isDone = false;
    let decided: ProbeResult | undefined;
    const decide = (result: ProbeResult): void => {
      decided = result;
    };
    let login: Promise<unknown> | undefined;
    const awaitLogin = (answered: Promise<unknown>): void => {
      login = answered;
    };
    const socket = new net.Socket();
    const finish = (result: ProbeResult) => {
      if (isDone) return;
      isDone = true;
      signal.removeEventListener("abort", timedOut);
      if (reset && stage !== "connect" && !socket.destroyed) socket.resetAndDestroy();
      secured?.destroy();
      socket.destroy();
      resolve(decided ?? result);
    };
    const timedOut = () => {
      if (logins !== undefined && login !== undefined) {
        isDone = true;
        return resolve(logins.held.hold(socket, login, address, target));
      }
      const reason = `timed out after ${duration(check.timeout)}`;
      if (stage === "connect") return finish(cannotConnect("unreachable", reason));
      if (stage === "request") {
        return finish(request ? failed(`the request ${reason}`, "noAnswer") : PASSED);
      }
      const detail = `the TLS handshake ${reason}`;
      finish({ ...failed(detail, "noAnswer"), handshake: { code: "timeout", detail, names: [] } });
    };
    const exchange = async () => {
      stage = "tls";
      await sendProxyHeader(proxyProtocol, socket);
      secured = await secure?.start(socket, signal, ignoresCa);
      stage = "request";
      if (isDone) return void secured?.destroy();
      if (secured !== undefined && request === undefined && confirmsHandshake) {
        return finish(await confirmHandshake(secured));
      }
      const parts = { target, address, headers, decide, awaitLogin };
      finish(await request?.(secured ?? socket, parts) ?? PASSED);
    };
    if (signal.aborted) return finish(blocked("the check started too late"));
    signal.addEventListener("abort", timedOut);
    // After the connection has opened, the handshake and the request report errors.
    socket.on("error", (error) => stage === "connect" && finish(connectFailure(error)));
    socket.on("connect", () => {
      // A connection to a closed local port can be given that very port, and then reaches itself.
      const isSelf = port >= FIRST_EPHEMERAL_PORT && socket.localPort === port &&
        socket.localAddress === socket.remoteAddress;
      if (isSelf) return finish(connectFailure({ code: "ECONNREFUSED" }));
      exchange().catch((error) => {
        const isCut = stage === "request" && ["EPIPE", "ECONNRESET"].includes(codeOf(error));
        if (isCut) return finish(closedEarly(target));
        finish(secure?.explain(error) ?? failed(errorMessage(error), "closed"));
      });
    });
    try {
      socket.connect(port, address);
    } catch (error) {
      finish(connectFailure(error));
    }
  });
}
