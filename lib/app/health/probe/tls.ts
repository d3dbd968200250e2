/** TLS for checks. The files are shared by all checks that name them, and read again regularly. */
import type { Socket } from "node:net";
import { errorMessage } from "../../../base/util/error_message.ts";
import { monotonicNow } from "../../../base/util/monotonic_time.ts";
import { expandTls } from "../../../core/config/settings/expand_dial.ts";
import type { ClientTlsSettings } from "../../../base/model/settings.ts";
import {
  type ClientTlsMaterial,
  readClientTls,
  secureClient,
} from "../../../core/net/tls/client_tls.ts";
import { TlsFilesError } from "../../../core/net/tls/tls_files.ts";
import { type CheckTarget, hostOfCheck } from "../target.ts";
import { tlsError } from "../../../core/net/tls/tls_errors.ts";

/** The TLS client of one target. */
export interface Secure {
  /** Performs the handshake and verifies the server. Rejects with the reason for a failure. */
  start(socket: Socket, signal: AbortSignal): Promise<Socket>;
  /** Describes an error after the handshake. */
  explain(error: unknown): string;
}

/** Milliseconds after which rotated or corrected files take effect. */
const MAX_AGE = 5000;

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
    const verify = proxyNames?.isVerified === false ? acceptAny : undefined;
    return {
      start: (socket, signal) => secureClient(socket, material, signal, verify),
      explain: (error) =>
        /fatal alert/.test(errorMessage(error))
          ? tlsError(error, material).message
          : errorMessage(error),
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

/** A proxy with `insecureSkipVerify` would use the endpoint, so the check must not withdraw it. */
function acceptAny(): Promise<void> {
  return Promise.resolve();
}
