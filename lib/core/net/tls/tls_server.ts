/**
 * TLS for a listener, with certificate, key and client CA files that may be replaced at any time.
 * New handshakes use the new files, and connections stay open while their clients are trusted. If
 * the new files are invalid, the last good ones stay in use.
 */
import type { Socket } from "node:net";
import type { SecuredSocket } from "../listen/listen_options.ts";
import { errorMessage } from "../../../base/util/error_message.ts";
import type { TlsFiles } from "../../../base/model/settings.ts";
import { systemClock } from "../../../base/util/clock.ts";
import { AdmittedClients } from "./admitted_clients.ts";
import { ContentWatch } from "../../../base/util/content_watch.ts";
import { checkDate } from "../../../base/model/certificate_expiry.ts";
import { formatCertDate } from "./format_date.ts";
import { type ClientCriteria, type ClientPolicy, secureServer } from "./server_handshake.ts";
import {
  caDatesFault,
  checkCas,
  checkPair,
  checkServerUse,
  ISSUE_HINT,
  type LocalCertificate,
  missingIssuer,
  readTlsFiles,
  renewHint,
  TlsFilesError,
  type TlsMaterial,
  tlsPaths,
} from "./tls_files.ts";
import type { PortEnrolment } from "./enrolled.ts";
import { expiryPrefix } from "../../../base/model/wire_phrases.ts";

/**
 * A problem with the TLS files. `error` means they are unusable; `warning` means clients may soon
 * or already reject them.
 */
export interface TlsProblem {
  readonly severity: "error" | "warning";
  readonly message: string;
  readonly hint: string;
}

export interface TlsServerOptions {
  /** Absolute paths. With a `ca`, clients are asked for a certificate. */
  readonly files: TlsFiles;
  /**
   * Whether a client certificate is required (default) or optional. An invalid one is rejected
   * either way. Applies only with a `ca`.
   */
  readonly certificate?: "require" | "request";
  /**
   * URI and DNS name patterns, one of which a client's certificate must match. If empty or absent,
   * any certificate that `ca` signed is allowed.
   */
  readonly allow?: readonly string[];
  /** The ALPN protocol. Default: h2. */
  readonly protocol?: "h2" | "http/1.1";
  readonly enrolment?: PortEnrolment | undefined;
  readonly acceptsTunnels?: boolean | undefined;
  /** Called when failed reverification of a client closes its connection. Must not throw. */
  readonly onEvicted?: (address: string, why: string) => void;
  /** Poll interval in milliseconds. Default: 2 s. */
  readonly poll?: number;
  /**
   * How long the files may be inconsistent before that is reported, because they are replaced one
   * by one. In milliseconds. Default: 1 s.
   */
  readonly settle?: number;
  /** Called when the files' problem changes, and with undefined once fixed. Must not throw. */
  readonly onProblem?: (problem: TlsProblem | undefined) => void;
  /** Called when new files are in use. Must not throw. */
  readonly onRotated?: (certificate: LocalCertificate) => void;
  /** Returns milliseconds since the epoch. Default: `Date.now`. */
  readonly wallClock?: () => number;
}

/** The certificate that a listener presents, and its TLS state. */
export interface TlsServerStatus extends LocalCertificate {
  /** Whether client certificates are requested or required. */
  readonly clients: "none" | "request" | "require";
  readonly problem?: TlsProblem;
}

/** The files that new handshakes use. */
interface LoadedFiles {
  readonly material: Required<Pick<TlsMaterial, "cert" | "key">> & TlsMaterial;
  readonly local: LocalCertificate;
}

/** Default poll interval in milliseconds. */
const POLL_INTERVAL = 2000;

/** Default for `settle`, in milliseconds. */
const SETTLE_TIME = 1000;

/** A certificate that expires within this time causes a warning. In milliseconds. */
export const EXPIRES_SOON: number = 7 * 24 * 3_600_000;

/** Secures a listener's connections. Disposal stops the file watch but closes no connection. */
export class TlsServer implements AsyncDisposable {
  #options: TlsServerOptions;
  #policy: ClientPolicy;
  readonly #clients: AdmittedClients;
  readonly #watch: ContentWatch;
  #inUse: LoadedFiles;
  readonly #closing = new AbortController();
  #loadProblem: TlsProblem | undefined;
  #problem: TlsProblem | undefined;

  private constructor(options: TlsServerOptions, inUse: LoadedFiles) {
    this.#options = options;
    this.#inUse = inUse;
    this.#policy = this.#makePolicy();
    this.#clients = new AdmittedClients((address, why) => options.onEvicted?.(address, why));
    this.#reportProblem();
    this.#watch = new ContentWatch({
      poll: options.poll ?? POLL_INTERVAL,
      check: () => this.#poll(),
    });
  }

  /**
   * Reads and watches the files. Rejects with a {@link TlsFilesError} if they are unusable, without
   * retrying.
   */
  static async open(options: TlsServerOptions): Promise<TlsServer> {
    const material = await readTlsFiles(options.files);
    const inUse = await validateFiles(material, options);
    return new TlsServer(options, inUse);
  }

  /** Implements `ListenOptions.secure`. Rejects with a HandshakeError naming client and reason. */
  readonly secure = async (socket: Socket): Promise<SecuredSocket> => {
    const { material } = this.#inUse;
    const current = () => this.#criteria;
    const { criteria, ...secured } = await secureServer(socket, material, this.#policy, current);
    this.#clients.add(socket, secured.socket, criteria);
    this.#options.enrolment?.track(secured.socket, socket);
    return secured;
  };

  /** Updates the client policy. Open connections are checked against it at the next poll. */
  allow({ certificate, allow }: Pick<ClientPolicy, "certificate" | "allow">): void {
    const before = this.#policy;
    if (certificate === before.certificate && allow.join(" ") === before.allow.join(" ")) return;
    this.#options = { ...this.#options, certificate, allow };
    this.#policy = this.#makePolicy();
  }

  /** Polls now. Resolves when the files are in use or {@link TlsServer.status} has a problem. */
  reload(): Promise<void> {
    return this.#watch.check();
  }

  /** Returns the certificate in use and any problem with the files. */
  status(): TlsServerStatus {
    const { local, material } = this.#inUse;
    const clients = material.ca === undefined ? "none" : this.#options.certificate ?? "require";
    return {
      ...local,
      clients,
      ...(this.#problem === undefined ? {} : { problem: this.#problem }),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closing.abort();
    await this.#watch[Symbol.asyncDispose]();
  }

  #pause(ms: number): Promise<void> {
    const { signal } = this.#closing;
    return systemClock.sleep(ms, signal);
  }

  #makePolicy(): ClientPolicy {
    const { certificate = "require", allow = [], protocol = "h2", enrolment, acceptsTunnels } =
      this.#options;
    return { certificate, allow, protocol, enrolment, acceptsTunnels, now: this.#now };
  }

  get #criteria(): ClientCriteria {
    return { ca: this.#inUse.material.ca, policy: this.#policy };
  }

  get #now(): () => number {
    return this.#options.wallClock ?? Date.now;
  }

  /**
   * Applies valid changes. Rereads invalid files after a pause, because a rotation may be in
   * progress.
   */
  async #poll(): Promise<void> {
    const known = this.#loadProblem;
    this.#loadProblem = await this.#refresh();
    if (this.#loadProblem !== undefined && known === undefined) {
      await this.#pause(this.#options.settle ?? SETTLE_TIME);
      this.#loadProblem = await this.#refresh();
    }
    this.#reportProblem();
    await this.#clients.reverify(this.#criteria, this.#closing.signal);
  }

  /** Loads the files if they changed. Returns the problem if they are unusable. */
  async #refresh(): Promise<TlsProblem | undefined> {
    try {
      const material = await readTlsFiles(this.#options.files);
      if (!sameMaterial(material, this.#inUse.material)) await this.#apply(material);
      return undefined;
    } catch (error) {
      return asProblem(error);
    }
  }

  async #apply(material: TlsMaterial): Promise<void> {
    const next = await validateFiles(material, this.#options);
    const { local } = next;
    const fault = this.#datesFault(next);
    if (fault !== undefined && this.#datesFault(this.#inUse) === undefined) {
      throw new TlsFilesError(`ignoring the new files: ${fault}`, KEPT_HINT);
    }
    if (material.ca === undefined && this.#inUse.material.ca !== undefined) {
      throw new TlsFilesError(
        `${
          tlsPaths(this.#options.files).ca
        } is missing; client certificates are still verified against its CAs`,
        "restore it, or restart to accept clients without certificates",
      );
    }
    this.#inUse = next;
    this.#options.onRotated?.(local);
  }

  /** Reports the current problem if it has changed. */
  #reportProblem(): void {
    const problem = this.#loadProblem ?? this.#validityProblem();
    if (JSON.stringify(problem) === JSON.stringify(this.#problem)) return;
    this.#problem = problem;
    this.#options.onProblem?.(problem);
  }

  /** Returns why these files' validity dates prevent clients from connecting now, if they do. */
  #datesFault(
    { material, local: { subject, notBefore, notAfter } }: LoadedFiles,
  ): string | undefined {
    const now = this.#now();
    if (notAfter < now) return expiryPrefix(subject, "expired") + formatCertDate(notAfter);
    if (notBefore > now) {
      return `the certificate ${subject} is not valid before ${formatCertDate(notBefore)}`;
    }
    const fault = caDatesFault(material, now);
    return fault === undefined ? undefined : `${tlsPaths(this.#options.files).ca} ${fault}`;
  }

  #validityProblem(): TlsProblem | undefined {
    const { material, local: { subject, notAfter } } = this.#inUse;
    const fault = this.#datesFault(this.#inUse);
    const isExpiring = notAfter - this.#now() <= EXPIRES_SOON;
    // Any other fault is a start date or the CA's, which `certs renew` does not change.
    const remedy = isExpiring ? renewHint(this.#options.files) : "renew it";
    const renew = `${remedy}; the files are reloaded when they change`;
    if (fault !== undefined) {
      const hint = `${renew}; but first ${checkDate(this.#now())}`;
      return { severity: "error", message: fault, hint };
    }
    if (isExpiring) {
      const message = expiryPrefix(subject, "expires") + formatCertDate(notAfter);
      return { severity: "warning", message, hint: renew };
    }
    const missing = missingIssuer(material);
    if (missing === undefined) return undefined;
    const { cert, ca } = tlsPaths(this.#options.files);
    return {
      severity: "warning",
      message:
        `clients may reject ${subject}: its issuer ${missing} is in neither ${cert} nor ${ca}`,
      hint: `add the certificate of ${missing} to ${cert}, unless clients already trust it`,
    };
  }
}

const KEPT_HINT = "the last good files stay in use; provide files that are currently valid";

async function validateFiles(
  material: TlsMaterial,
  { files, allow = [], enrolment }: TlsServerOptions,
): Promise<LoadedFiles> {
  const local = await checkPair(material, files);
  await checkServerUse(material, files);
  await checkCas(material, files);
  const { cert, key, ca } = material;
  if (local === undefined || cert === undefined || key === undefined) {
    const { cert: path } = tlsPaths(files);
    throw new TlsFilesError(
      path === undefined ? "TLS has no certificate" : `${path} does not exist`,
      `a listener needs a certificate and its key; ${ISSUE_HINT}`,
    );
  }
  if (ca === undefined && (allow.length > 0 || enrolment !== undefined)) {
    throw new TlsFilesError(
      (enrolment ? "`enrol`" : "`allow`") +
        " requires a ca, because clients are otherwise not asked for certificates",
      "add ca.crt with the CAs that sign the client certificates",
    );
  }
  return { material: { ...material, cert, key }, local };
}

function sameMaterial(a: TlsMaterial, b: TlsMaterial): boolean {
  return a.cert === b.cert && a.key === b.key && a.ca === b.ca;
}

function asProblem(error: unknown): TlsProblem {
  if (error instanceof TlsFilesError) {
    return { severity: "error", message: error.message, hint: error.hint };
  }
  const message = errorMessage(error);
  return { severity: "error", message, hint: "the last good files stay in use" };
}
