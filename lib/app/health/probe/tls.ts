/** TLS for checks. The files are shared by all checks that name them, and read again regularly. */
import type { Socket } from "node:net";
import { errorMessage } from "../../../base/util/error_message.ts";
import { monotonicNow } from "../../../base/util/monotonic_time.ts";
import { expandTls } from "../../../core/config/settings/expand_dial.ts";
import type { ClientTlsSettings } from "../../../base/model/settings.ts";
import {
  type ClientTlsMaterial,
  diagnoseServer,
  readClientTls,
  secureClient,
  verifyServer,
} from "../../../core/net/tls/client_tls.ts";
import { TlsFilesError } from "../../../core/net/tls/tls_files.ts";
import { type CheckTarget, hostOfCheck } from "../target.ts";
import { tlsError } from "../../../core/net/tls/tls_errors.ts";
import { ConnectError } from "../../../core/net/connect_error.ts";
import { failed, PASSED, type ProbeFailure, type ProbeResult } from "./result.ts";

/** The TLS client of one target. */
export interface Secure {
  /** Performs the handshake and verifies the server. Rejects with the reason for a failure. */
  start(socket: Socket, signal: AbortSignal, ignoresCa?: boolean): Promise<Socket>;
  /** Describes an error of `start`, or of the socket that it has returned. */
  explain(error: unknown): ProbeFailure;
}

/** Milliseconds after which rotated or corrected files take effect. */
const MAX_AGE = 5000;

/** Milliseconds that a server gets to refuse a handshake that is complete on our side. */
const REFUSAL_TIMEOUT = 1000;

const ON_PROXY = "if only the proxies have that file, name a copy in `healthCheck.tls`";

export class TlsCache {
  readonly #folder: string;
  readonly #materials = new Map<string, Promise<ClientTlsMaterial>>();
  #clearedAt = monotonicNow();

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** Rejects with the cause and remedy if the files are unusable. */
  async clientFor(target: CheckTarget, protocol: "h2" | "http/1.1"): Promise<Secure> {
    const { check, proxyNames } = target;
    const material: ClientTlsMaterial = {
      ...await this.#read({ files: check.tls!.files }).catch((error) => {
        throw proxyNames === undefined ? error : new Error(`${errorMessage(error)}; ${ON_PROXY}`);
      }),
      ...namesOf(target),
      protocol: check.kind === "tcp" ? "none" : protocol,
    };
    const verifier = (ignoresCa = false): typeof verifyServer => {
      if (proxyNames?.isVerified === false) return acceptAny;
      const verify = ignoresCa ? diagnoseServer : verifyServer;
      return proxyNames?.acceptsAnyName ? withAnyName(verify) : verify;
    };
    return {
      start: (socket, signal, ignoresCa) =>
        secureClient(socket, material, signal, verifier(ignoresCa)),
      explain: (error) => failureOf(isAlert(error) ? tlsError(error, material) : error, target),
    };
  }

  #read(settings: ClientTlsSettings): Promise<ClientTlsMaterial> {
    if (monotonicNow() - this.#clearedAt > MAX_AGE) {
      this.#materials.clear();
      this.#clearedAt = monotonicNow();
    }
    const key = JSON.stringify(settings);
    const material = this.#materials.get(key) ?? this.#load(settings);
    this.#materials.set(key, material);
    return material;
  }

  async #load(settings: ClientTlsSettings): Promise<ClientTlsMaterial> {
    const expanded = expandTls(settings, { folder: this.#folder });
    if (!expanded.ok) throw new Error(`${expanded.message}; ${expanded.hint}`);
    try {
      return await readClientTls(expanded.tls, "", new AbortController().signal);
    } catch (error) {
      throw error instanceof TlsFilesError ? new Error(`${error.message}; ${error.hint}`) : error;
    }
  }
}

/**
 * Closes the connection without sending data, and rejects if the server answers with an alert. In
 * TLS 1.3, that is the only sign that it has refused the client's certificate, or the lack of one.
 */
export function confirmHandshake(secured: Socket): Promise<ProbeResult> {
  return new Promise((resolve, reject) => {
    const pass = (): void => resolve(PASSED);
    const timer = setTimeout(pass, REFUSAL_TIMEOUT);
    secured.on("error", (error) => isAlert(error) ? reject(error) : pass());
    secured.once("data", pass).once("end", pass);
    secured.once("close", () => {
      clearTimeout(timer);
      pass();
    });
    secured.end();
  });
}

function isAlert(error: unknown): boolean {
  return /fatal alert/.test(errorMessage(error));
}

function failureOf(error: unknown, { proxyNames, followsRule }: CheckTarget): ProbeFailure {
  if (!(error instanceof ConnectError)) return failed(errorMessage(error), "closed");
  const { code, detail, names } = error;
  // The error's own advice names the key of a sink.
  const key = proxyNames === undefined || followsRule ? "healthCheck.tls.ca" : "tls.caCertificates";
  const message = code === "unknownCa" ? `${detail}; name that CA in \`${key}\`` : error.message;
  return { ...failed(message, "tls"), handshake: { code, detail, names } };
}

function namesOf(
  target: CheckTarget,
): Pick<ClientTlsMaterial, "serverName" | "otherNames" | "sni"> {
  const { check, host, address, subjectAltNames = [], proxyNames } = target;
  const { serverName } = check.tls!;
  if (serverName !== undefined) return { serverName };
  if (proxyNames?.sni !== undefined) {
    const { sni, subjectAltNames: names } = proxyNames;
    return { sni, serverName: names[0] ?? sni, otherNames: names };
  }
  const ownHost = hostOfCheck(check);
  const otherNames = [address, ...proxyNames?.subjectAltNames ?? subjectAltNames];
  if (ownHost !== undefined && host !== undefined) otherNames.push(host);
  return { serverName: ownHost ?? host ?? address, otherNames };
}

/** A verifier compares the names last, so that fault hides no other. */
function withAnyName(verify: typeof verifyServer): typeof verifyServer {
  return (...handshake) =>
    verify(...handshake).catch((error) => {
      if (!(error instanceof ConnectError) || error.code !== "wrongName") throw error;
    });
}

/** A proxy with `insecureSkipVerify` would use the endpoint, so the check must not withdraw it. */
function acceptAny(): Promise<void> {
  return Promise.resolve();
}
