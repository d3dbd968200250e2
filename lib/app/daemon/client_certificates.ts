/**
 * Polls the client certificates of outbound connections for the status. The connections themselves
 * read the files on each attempt.
 */
import { errorMessage } from "../../base/util/error_message.ts";
import type { StatusCertificate } from "../admin/status.ts";
import { expandTls } from "../../core/config/settings/expand_dial.ts";
import type { ClientTlsSettings, Settings, TlsFiles } from "../../base/model/settings.ts";
import type { Clock } from "../../base/util/clock.ts";
import { readClientFiles } from "../../core/net/tls/client_tls.ts";
import { formatCertDate } from "../../core/net/tls/format_date.ts";
import { onRenewed, whyUnsaved } from "../../core/net/tls/renewed_files.ts";
import { type LocalCertificate, tlsPaths } from "../../core/net/tls/tls_files.ts";
import { BACKDATE, checkDate, expiryWarning } from "../../base/model/certificate_expiry.ts";
import { hasEnrolledCertificate } from "../../core/net/tls/enrolled.ts";
import { expiryPrefix } from "../../base/model/wire_phrases.ts";
import type { Path } from "../../base/util/value_path.ts";

/** One use of a client certificate, with the absolute paths of its files. */
export interface ClientUse {
  /** `sink NAME`, `pull URL`, `verify N` or `webhook`. */
  readonly use: string;
  /** The setting that has the files. */
  readonly path: Path;
  readonly files: TlsFiles;
}

/**
 * Returns the connections that may present a client certificate, without reading any file. `folder`
 * is the absolute base for relative paths.
 */
export function clientUses(
  { sinks, pull, verify = [], webhook }: Settings,
  folder: string,
): ClientUse[] {
  const usesOf = (use: string, path: Path, tls: ClientTlsSettings | undefined): ClientUse[] => {
    const expanded = tls && expandTls(tls, { folder });
    const files = expanded?.ok ? expanded.tls.files : undefined;
    return files !== undefined && mayHaveClientCertificate(files) ? [{ use, path, files }] : [];
  };
  return [
    ...sinks.flatMap(({ name, tls }, index) => usesOf(sinkUse(name), ["sinks", index, "tls"], tls)),
    ...pull.flatMap(({ url, tls }) => usesOf(`pull ${url}`, ["include"], tls)),
    ...verify.flatMap(({ tls }, index) => usesOf(`verify ${index + 1}`, ["verify"], tls)),
    ...usesOf("webhook", ["alerts"], webhook?.tls),
  ];
}

/** Returns the {@link ClientUse.use} of a sink. */
export function sinkUse(name: string): string {
  return `sink ${name}`;
}

function mayHaveClientCertificate(files: TlsFiles): boolean {
  return files.kind === "folder" || files.cert !== undefined || files.key !== undefined;
}

/** Milliseconds between reads of the files. */
const POLL_INTERVAL = 60_000;
/** A renewal must be seen before the old certificate counts as overdue. */
const POLLS_PER_LIFETIME = 20;
const MIN_POLL_INTERVAL = 500;

interface ReadResult {
  readonly own?: LocalCertificate;
  /** Set if the edge renews the certificate itself. In milliseconds. */
  readonly lifetime?: number;
  readonly problem?: string;
  readonly unsaved?: string | undefined;
}

/** Tracks the client certificates. Disposing it stops the polling. */
export class ClientCertificates implements Disposable {
  readonly #clock: Clock;
  #uses: readonly ClientUse[] = [];
  /** Keyed by `keyOf(files)`. */
  #results: ReadonlyMap<string, ReadResult> = new Map();
  #polling = new AbortController();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Sets the certificates to poll, and reads them immediately if the list changed. */
  configure(uses: readonly ClientUse[]): void {
    if (JSON.stringify(uses) === JSON.stringify(this.#uses)) return;
    this.#uses = uses;
    this.#restartPolling();
  }

  /** Reads the certificates once, without polling. */
  static async read(
    uses: readonly ClientUse[],
    clock: Clock,
    signal: AbortSignal,
  ): Promise<readonly StatusCertificate[]> {
    using certificates = new ClientCertificates(clock);
    certificates.#uses = uses;
    certificates.#results = await certificates.#readAll(signal);
    return certificates.list();
  }

  /** Returns the last poll's results, omitting unread files and folders without a certificate. */
  list(): readonly StatusCertificate[] {
    return this.#uses.flatMap(({ use, files }): StatusCertificate[] => {
      const { own, problem, lifetime, unsaved } = this.#results.get(keyOf(files)) ?? {};
      if (own === undefined) return problem === undefined ? [] : [{ use, problem }];
      const { subject, notAfter } = own;
      const reason = problem ?? this.#validityProblem(own);
      const renewal = lifetime !== undefined && { warnAt: notAfter - expiryWarning(lifetime) };
      return [{
        use,
        subject,
        notAfter,
        ...renewal,
        ...(unsaved && { unsaved }),
        ...(reason === undefined ? {} : { problem: reason }),
      }];
    });
  }

  [Symbol.dispose](): void {
    this.#polling.abort();
  }

  #restartPolling(): void {
    this.#polling.abort();
    this.#polling = new AbortController();
    if (this.#uses.length === 0) return;
    onRenewed(() => this.#restartPolling(), this.#polling.signal);
    void this.#poll(this.#polling.signal);
  }

  async #poll(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const results = await this.#readAll(signal);
      if (signal.aborted) return;
      this.#results = results;
      const shortest = Math.min(...results.values().map(({ lifetime }) => lifetime ?? Infinity));
      const interval = Math.max(MIN_POLL_INTERVAL, shortest / POLLS_PER_LIFETIME);
      await this.#clock.sleep(Math.min(POLL_INTERVAL, interval), signal);
    }
  }

  async #readAll(signal: AbortSignal): Promise<ReadonlyMap<string, ReadResult>> {
    const results = new Map<string, ReadResult>();
    for (const { files } of this.#uses) {
      const key = keyOf(files);
      if (!results.has(key)) results.set(key, await this.#read(files, signal));
      if (signal.aborted) break;
    }
    return results;
  }

  async #read(files: TlsFiles, signal: AbortSignal): Promise<ReadResult> {
    try {
      const { own } = await readClientFiles(files, signal);
      if (own === undefined) return {};
      if (!await hasEnrolledCertificate(files)) return { own };
      const unsaved = Object.values(tlsPaths(files)).map(whyUnsaved).find(Boolean);
      return { own, lifetime: own.notAfter - own.notBefore - BACKDATE, unsaved };
    } catch (error) {
      const problem = errorMessage(error);
      return { ...this.#results.get(keyOf(files)), problem };
    }
  }

  #validityProblem({ subject, notBefore, notAfter }: LocalCertificate): string | undefined {
    const now = this.#clock.now();
    if (notAfter < now) return expiryPrefix(subject, "expired") + formatCertDate(notAfter);
    if (notBefore <= now) return undefined;
    const start = formatCertDate(notBefore);
    return `the certificate ${subject} is not valid before ${start}; ${checkDate(now)}`;
  }
}

function keyOf(files: TlsFiles): string {
  return JSON.stringify(files);
}
