/** Answers the connections that negotiated the enrolment protocol. */
import type { Duplex } from "node:stream";
import { LRUCache } from "lru-cache";
import { type Rate, TokenBucket } from "../../base/util/token_bucket.ts";
import { type Logger, Throttle } from "../../base/log/log.ts";
import { clientOfAddress } from "../../core/net/listen/client_name.ts";
import { RefusalError, withRemedy } from "./error.ts";
import type { IssueOutcome } from "./issuer.ts";
import {
  BUSY,
  type CertificateRequest,
  type EnrolmentAnswer,
  MAX_REQUEST,
  readLine,
  requestSchema,
} from "./messages.ts";
import { parseJson } from "./record.ts";

export interface ServiceOptions {
  readonly log: Pick<Logger, "info" | "warn" | "error">;
  /** A monotonic clock, in milliseconds. */
  readonly now: () => number;
  readonly cas: () => Promise<string>;
  readonly issue: (request: CertificateRequest, cas: string) => Promise<IssueOutcome>;
}

const CLIENT_RATE: Rate = { burst: 30, perSecond: 3 };
const TOTAL_RATE: Rate = { burst: 200, perSecond: 30 };
const MAX_CLIENTS = 4096;
const MAX_IN_PROGRESS = 32;

/** One for the CAs, and one for the certificate. */
const REQUESTS_PER_JOIN = 2;

export class EnrolService {
  readonly #options: ServiceOptions;
  readonly #total = new TokenBucket(TOTAL_RATE);
  readonly #clients = new LRUCache<string, TokenBucket>({ max: MAX_CLIENTS });
  readonly #throttle = new Throttle({ period: 10_000 });
  #inProgress = 0;

  constructor(options: ServiceOptions) {
    this.#options = options;
  }

  /** Answers one request. Never rejects. The port's handshake deadline ends a slow client. */
  async serve(socket: Duplex, address: string): Promise<void> {
    const line = await readLine(socket, MAX_REQUEST).catch(() => undefined);
    if (line === undefined) socket.destroy();
    else socket.end(`${JSON.stringify(await this.answer(line, address))}\n`);
  }

  /** Never rejects. */
  async answer(line: string, address: string): Promise<EnrolmentAnswer> {
    const { log } = this.#options;
    if (!this.#admit(clientOfAddress(address))) {
      this.#throttle.run("busy", () => log.warn("too many enrolment requests", { address }));
      return BUSY;
    }
    this.#inProgress++;
    try {
      return await this.#decide(line, address);
    } catch (error) {
      if (error instanceof RefusalError) {
        const { message, hint } = error;
        const fields = { address, reason: message };
        this.#throttle.run("refused", () => log.warn("refused an enrolment request", fields));
        return { type: "refused", message, hint };
      }
      const fields = { address, reason: withRemedy(error) };
      this.#throttle.run("failed", () => log.error("cannot answer an enrolment request", fields));
      const message = "the receiver cannot use its site records or its certificates";
      return { type: "unavailable", message, hint: "see its log, then try again" };
    } finally {
      this.#inProgress--;
    }
  }

  async #decide(line: string, address: string): Promise<EnrolmentAnswer> {
    const request = parseJson(requestSchema, line);
    if (request === undefined) {
      throw new RefusalError("the request is malformed", "upgrade the receiver before its edges");
    }
    const cas = await this.#options.cas();
    if (request.type === "cas") return { type: "cas", cas };
    const { record, machine, credential, event } = await this.#options.issue(request, cas);
    const { source, grants } = record;
    const { certificate, key: fingerprint } = credential;
    if (event !== undefined) {
      this.#options.log.info(`site ${event}`, { source, machine, address, fingerprint });
    }
    if (event === "joined") this.#refundJoin(clientOfAddress(address));
    const namespace = grants!.namespaces[0]!;
    return { type: "issued", cas, certificate, namespace };
  }

  /** A token works once, so joins need not count against an address that many sites share. */
  #refundJoin(client: string): void {
    for (let count = 0; count < REQUESTS_PER_JOIN; count++) this.#clients.get(client)?.refund();
  }

  #admit(client: string): boolean {
    const now = this.#options.now();
    const bucket = this.#clients.get(client) ?? new TokenBucket(CLIENT_RATE);
    this.#clients.set(client, bucket);
    return this.#inProgress < MAX_IN_PROGRESS && bucket.spend(now) && this.#total.spend(now);
  }
}
