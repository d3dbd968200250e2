/**
 * Dial-out: any number of sinks, a link to every address behind each name. Names are looked up again
 * and again, so that a replica that comes or goes is followed; no sink waits for another.
 *
 * @module
 */
import { isIP } from "node:net";
import type { Resolve } from "../../net/dial/dial_target.ts";
import { errorMessage } from "../../base/error_message.ts";
import { formatHostPort } from "../../base/host_port.ts";
import { NameLookUp } from "../../net/dns/lookup.ts";
import { sameTarget } from "../../net/dial/same_target.ts";
import type { Lag } from "../../plugin/lag.ts";
import {
  type LinkContext,
  type LinkGroup,
  type LinkStatus,
  SinkLink,
  type SinkTarget,
} from "./link.ts";

/** How often a sink's name is looked up again. Milliseconds. */
const LOOK_UP_EVERY = 30_000;

/** How often a name that does not resolve is tried again. Milliseconds. */
const LOOK_UP_AGAIN = 2000;

/** What the dialer works with. */
export interface DialerOptions extends LinkContext {
  readonly resolve: Resolve;
  /** Told each time a name does not resolve, until it does. Must not throw. */
  readonly unresolved: (sink: string, host: string, reason: string) => void;
}

/** A sink, for status. */
export interface SinkStatus {
  readonly name: string;
  readonly address: string;
  /** Why the name does not resolve, while it does not. */
  readonly unresolved?: string;
  /** Set while the sink, or one of its replicas, lacks the current data. */
  readonly behind?: Lag;
  readonly links: readonly LinkStatus[];
}

/** Dials every sink it is told of. Disposing it ends all links. */
export class SinkDialer implements AsyncDisposable {
  readonly #options: DialerOptions;
  readonly #sinks = new Map<string, Sink>();
  readonly #group: LinkGroup = { process: crypto.randomUUID(), streams: new Map() };
  #closing: Promise<void>[] = [];

  constructor(options: DialerOptions) {
    this.#options = options;
  }

  /** Makes these the sinks: new ones are dialled, those gone are ended, changed ones are dialled anew; the rest is left alone. */
  configure(targets: readonly SinkTarget[]): void {
    const wanted = new Map(targets.map((target) => [target.name, target]));
    for (const [name, sink] of this.#sinks) {
      const target = wanted.get(name);
      if (target !== undefined && sameTarget(target, sink.target)) continue;
      this.#sinks.delete(name);
      this.#close(sink);
    }
    for (const target of targets) {
      if (!this.#sinks.has(target.name)) {
        this.#sinks.set(target.name, new Sink(target, this.#options, this.#group));
      }
    }
  }

  /** Where each sink stands, in the order of configuration. */
  status(): SinkStatus[] {
    return [...this.#sinks.values()].map((sink) => sink.status());
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.configure([]);
    await Promise.all(this.#closing);
  }

  #close(sink: Sink): void {
    const closing = sink[Symbol.asyncDispose]().finally(() => {
      this.#closing = this.#closing.filter((other) => other !== closing);
    });
    this.#closing.push(closing);
  }
}

/** One configured sink and the links to its addresses. */
class Sink implements AsyncDisposable {
  readonly target: SinkTarget;
  readonly #options: DialerOptions;
  readonly #group: LinkGroup;
  readonly #createdAt: number;
  readonly #abort = new AbortController();
  /** By address; of a sink behind a proxy, the one by its name. */
  readonly #links = new Map<string, SinkLink>();
  /** Links that are being ended. */
  readonly #ending = new Set<Promise<void>>();
  readonly #done: Promise<void>;
  #unresolved: string | undefined;

  constructor(target: SinkTarget, options: DialerOptions, group: LinkGroup) {
    this.#group = group;
    this.#createdAt = options.clock.now();
    this.target = target;
    this.#options = options;
    this.#done = this.#run(this.#abort.signal);
  }

  status(): SinkStatus {
    const { name, host, port } = this.target;
    const behind = this.#lag();
    return {
      name,
      address: formatHostPort(host, port),
      ...(this.#unresolved === undefined ? {} : { unresolved: this.#unresolved }),
      ...(behind === undefined ? {} : { behind }),
      links: [...this.#links.values()].map((link) => link.status()),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#abort.abort();
    await this.#done;
    for (const address of [...this.#links.keys()]) this.#end(address);
    await Promise.all(this.#ending);
  }

  /** Returns the longest lag, ignoring addresses that are only another route to a connected receiver. */
  #lag(): Lag | undefined {
    const links = [...this.#links];
    if (links.length === 0) {
      const reason = `the name is not resolved: ${this.#unresolved ?? "no answer yet"}`;
      return { since: this.#createdAt, reason };
    }
    const isUp = (link: SinkLink) => link.status().state.kind === "up";
    const up = links.filter(([, link]) => isUp(link));
    const isSpare = (host: string, { receiver }: SinkLink) =>
      receiver === undefined
        // A dual-stack name on a network that routes only the other address family.
        ? up.length > 0 && up.every(([other]) => isIP(other) !== isIP(host))
        : up.some(([, other]) => other.receiver === receiver);
    const lags = links.flatMap(([host, link]) => {
      if (isUp(link) || !isSpare(host, link)) return link.lag() ?? [];
      link.resetLag();
      return [];
    });
    return lags.sort((a, b) => a.since - b.since)[0];
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { target } = this;
    if (target.proxy !== undefined) { // which looks the name up itself
      this.#links.set(target.host, new SinkLink(target, undefined, this.#options, this.#group));
      return;
    }
    const { resolve, clock } = this.#options;
    const lookUp = new NameLookUp(() => resolve(target.host), clock);
    while (!signal.aborted) {
      const found = await this.#lookUp(lookUp, signal);
      if (signal.aborted) return;
      if (found !== undefined) this.#follow(found);
      await clock.sleep(found === undefined ? LOOK_UP_AGAIN : LOOK_UP_EVERY, signal);
    }
  }

  /** A name that no longer resolves keeps the links it has: DNS failing is no reason to hang up. */
  async #lookUp(lookUp: NameLookUp, signal: AbortSignal): Promise<readonly string[] | undefined> {
    const { name, host } = this.target;
    try {
      const found = await lookUp.find(signal);
      this.#unresolved = undefined;
      return found;
    } catch (error) {
      if (signal.aborted) return undefined;
      this.#unresolved = errorMessage(error);
      this.#options.unresolved(name, host, this.#unresolved);
      return undefined;
    }
  }

  #follow(addresses: readonly string[]): void {
    for (const address of this.#links.keys()) {
      if (!addresses.includes(address)) this.#end(address);
    }
    for (const address of addresses) {
      if (!this.#links.has(address)) {
        this.#links.set(address, new SinkLink(this.target, address, this.#options, this.#group));
      }
    }
  }

  /** Nobody waits for it but whoever disposes of all. */
  #end(address: string): void {
    const ending = this.#links.get(address)![Symbol.asyncDispose]().finally(() => {
      this.#ending.delete(ending);
    });
    this.#links.delete(address);
    this.#ending.add(ending);
  }
}
