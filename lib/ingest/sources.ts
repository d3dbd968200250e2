/**
 * The registry of sources: who may give what, what each has given, and who is away. What a source gave
 * stays while it is away and over restarts; a source that is no longer configured is taken out, guarded.
 *
 * @module
 */
import type { Clock } from "../base/clock.ts";
import type { Collections, Offered } from "../publish/source_states.ts";
import type { OfferOptions, Outcome } from "../publish/publishing.ts";
import type { SourceStore, StoredSource } from "./received.ts";
import { servedBySource } from "../publish/merge/origins.ts";
import { countOf, limitToNames } from "./limit_set.ts";
import type { SourceConnection, SourceIntroduction, SourceRegistry } from "./registry.ts";
import { emptySet } from "./source_set.ts";
import { MAX_SOURCES } from "./store/source_store.ts";
import { isProof } from "./proof.ts";
import { KnownSource } from "./source.ts";
import type { SourceContext } from "./source_context.ts";
import type { ForgetReason, SourceEvent, SourceStatus } from "./source_events.ts";
import { isPulled, isSite, policyOf, type SourceRules } from "./source_rules.ts";
import { canReplace, Sites } from "./sites.ts";

/** What the registry works with. */
export interface SourcesOptions {
  readonly store: SourceStore;
  readonly clock: Clock;
  /** Puts what a source gives into effect, or holds it; `Publisher.offer` does. */
  readonly offer: (
    name: string,
    collections: Collections | undefined,
    options: OfferOptions,
  ) => Offered;
  /** Publishes nothing until disposed, so that what is offered can be saved before; `Publisher.pause` does. */
  readonly pause: () => Disposable;
  /** Told which namespaces a source may fill (patterns; empty: all), before what it gives is offered. */
  readonly allowed: (name: string, namespaces: readonly string[]) => void;
  /** Told what happens. Must not throw. */
  readonly onEvent: (event: SourceEvent) => void;
  /** Largest set that is kept of a source. Bytes; default {@link MOST_BYTES}. */
  readonly mostBytes?: number;
}

/** What a restored snapshot says of other sources. */
export interface Restored {
  /** All it has, by kind. */
  readonly served: Collections;
  /** Which source gave what, as `Snapshot.origins`. */
  readonly origins: Collections;
}

/** What is kept of one source: some 350,000 ServiceEntries. Bytes. */
export const MOST_BYTES = 128 * 1024 * 1024;

/** How long what is being saved may take at the end. Milliseconds. */
const CLOSE_WITHIN = 2000;

/** Every source. Disposing it stops its timers and saves what is not saved yet; streams are their owners' to end. */
export class Sources implements SourceRegistry, AsyncDisposable {
  readonly #options: SourcesOptions;
  readonly #context: SourceContext<KnownSource>;
  readonly #sources = new Map<string, KnownSource>();
  readonly #end = new AbortController();
  /** What is under way of forgetting sources, by name: who comes back meanwhile is saved after it. */
  readonly #removing = new Map<string, Promise<boolean>>();
  readonly #sites = new Sites(this.#sources, (name) => this.#addSite(name));
  #rules: SourceRules = { pull: [] };
  /** The latest `firstSeen` of any source. */
  #lastSeen = -Infinity;

  constructor(options: SourcesOptions) {
    this.#options = options;
    this.#context = {
      mostBytes: MOST_BYTES,
      ...options,
      save: async (source) => {
        await this.#removing.get(source.name);
        // A member's push is acknowledged only when the copy that its site serves is saved too.
        const site = this.#sites.of(source);
        if (site !== undefined) {
          await site.flush();
          const error = await site.saved();
          if (error !== undefined) throw new Error(error);
        }
        await options.store.save(source);
      },
      signal: this.#end.signal,
      expired: (source) => void this.#removeWithSite(source, "expired"),
      changed: (source) => this.#updateSiteOf(source),
    };
  }

  /**
   * Takes what is stored into effect, unasked. `served` is what a restored snapshot has, and `origins`
   * who gave it: everyone goes on having what they had, and a source whose set is lost (its file is
   * damaged, or gone) what was served of it, until it gives everything anew. Stored holds are restored by
   * the next {@link configure}, when the settings of the guard are known.
   */
  async load({ served, origins }: Restored): Promise<void> {
    const bySource = servedBySource(served, origins);
    const stored = await this.#options.store.load();
    for (const one of [...stored].sort((a, b) => a.firstSeen - b.firstSeen)) this.#restore(one);
    for (const [name, collections] of bySource) {
      if (!this.#sources.has(name)) this.#recover(name, collections);
    }
    const options = {
      changedAt: this.#options.clock.now(),
      trusted: true,
      causes: [{ kind: "start" }],
    } as const;
    // First what each had, then what it would have: so nobody takes anything from another.
    const offering = [...this.#sources.values()].filter(({ site }) => site === undefined);
    for (const { name, accepted } of offering) {
      const had = limitToNames(accepted.collections, bySource.get(name) ?? new Map());
      this.#options.offer(name, had, options);
    }
    for (const source of offering) source.offerAccepted(options);
  }

  /** Makes these the rules. Sources that they do not allow are taken out, if the guard lets them. */
  configure(rules: SourceRules): void {
    if (this.#end.signal.aborted) return;
    this.#rules = rules;
    using _ = this.#options.pause(); // resources move between sources and sites in one snapshot
    const replaced = new Set<KnownSource>();
    const unconfigured: KnownSource[] = [];
    for (const source of this.#sources.values()) {
      const policy = policyOf(source, rules);
      if (policy === undefined) {
        unconfigured.push(source);
        continue;
      }
      if (source.leaving) source.offerAccepted();
      source.leaving = false;
      source.allow(policy.namespaces, policy.keep, policy.kinds);
      source.offerHeld();
      const site = this.#sites.of(source);
      if (site && policy.site !== source.site && canReplace(source, site)) replaced.add(site);
      this.#sites.assign(source, policy.site);
    }
    for (const source of unconfigured) {
      if (replaced.has(source)) void this.#remove(source, "unconfigured");
      else this.#takeOut(source);
    }
    for (const source of this.#sources.values()) this.#sites.update(source);
  }

  connect(introduction: SourceIntroduction): SourceConnection | { readonly refused: string } {
    const { name } = introduction;
    if (isSite(name)) return { refused: `the name ${name} is reserved for a site` };
    const policy = policyOf(introduction, this.#rules);
    const namespaces = introduction.namespaces ?? policy?.namespaces;
    if (namespaces === undefined) return { refused: `no rule admits the source ${name}` };
    let source = this.#sources.get(name);
    if (source === undefined) {
      if (this.#sources.size >= MAX_SOURCES && !this.#makeRoom()) {
        return { refused: `there are ${MAX_SOURCES} sources already; no more are taken` };
      }
      source = this.#add({ name, set: emptySet(), firstSeen: this.#seenNow() });
    }
    if (source.isProven && !isPulled(name, this.#rules) && !isProof(introduction.namedBy)) {
      return {
        refused: `${name} has proved its name by certificate or token before, and does not now`,
      };
    }
    using _ = this.#options.pause();
    source.allow(namespaces, policy?.keep, policy?.kinds);
    this.#sites.assign(source, policy?.site);
    return source.connect(introduction);
  }

  /** Someone let pass what the guard held of this source. */
  confirmed(name: string): void {
    const source = this.#sources.get(name);
    if (source === undefined) return;
    if (policyOf(source, this.#rules) === undefined) void this.#forget(source, "unconfigured");
    else source.confirmed();
  }

  /** Each source, in the order in which they were first seen. */
  status(): readonly SourceStatus[] {
    return [...this.#sources.values()].map((source) => ({
      ...this.#sites.status(source),
      ...(isPulled(source.name, this.#rules) && { pulled: true }),
    }));
  }

  /** Returns the identity of a known source. */
  find(name: string): Pick<KnownSource, "name" | "namedBy" | "site"> | undefined {
    return this.#sources.get(name);
  }

  /** Whether the current state of every source is in the store. */
  get isSaved(): boolean {
    return this.#sources.values().every(({ isSaved }) => isSaved);
  }

  /** Removes a disconnected source, or a site with its members, without asking the guard. */
  async forget(name: string): Promise<Outcome> {
    const source = this.#sources.get(name);
    if (source === undefined) {
      return {
        ok: false,
        message: `there is no source ${name}; \`pinnace sources list\` shows the names`,
      };
    }
    const all = [source, ...this.#sites.members(source)];
    const connected = all.find(({ isConnected }) => isConnected);
    if (connected !== undefined) {
      const message = `${connected.name} is connected and would send its resources again; ` +
        "stop it first, or remove it from the configuration";
      return { ok: false, message };
    }
    const effect = this.#describeForgetting(source);
    const removed = await Promise.all(all.map((one) => this.#removeWithSite(one, "requested")));
    return removed.every(Boolean) ? { ok: true, message: `forgot ${name}${effect}` } : {
      ok: false,
      message:
        `forgot ${name}, but a restart would restore it: its file cannot be deleted (see the log)`,
    };
  }

  /** Accepts no further change. Call it before closing streams, or each close is a failover. */
  stop(): void {
    this.#end.abort();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.stop();
    const done = new AbortController();
    const saved = Promise.all([...this.#sources.values()].map((source) => source.flush()));
    await Promise.race([saved, this.#options.clock.sleep(CLOSE_WITHIN, done.signal)]);
    done.abort();
  }

  /** Forgets a source that is away and gave nothing: whoever tries many names must keep nobody out. */
  #makeRoom(): boolean {
    const idle = this.#sources.values().find(({ name, isIdle }) => isIdle && !isSite(name));
    if (idle !== undefined) void this.#remove(idle, "expired");
    return idle !== undefined;
  }

  #restore(stored: StoredSource): KnownSource {
    const namespaces = policyOf(stored, this.#rules)?.namespaces;
    if (namespaces !== undefined) this.#options.allowed(stored.name, namespaces);
    return this.#add(stored);
  }

  /** What the source itself calls its versions is lost, so that it gives everything anew. */
  #recover(name: string, collections: Collections): void {
    const { onEvent } = this.#options;
    const unknown = (collection: Iterable<{ readonly name: string }>) =>
      new Map(Array.from(collection, ({ name }) => [name, ""] as const));
    const told = new Map([...collections].map(([kind, all]) => [kind, unknown(all)] as const));
    const set = { collections, told };
    this.#restore({ name, set, firstSeen: this.#seenNow() }).recovered();
    const resources = [...collections.values()].reduce((sum, { size }) => sum + size, 0);
    onEvent({ kind: "recovered", name, resources });
  }

  /** Who comes later ranks later, also where the clock was set back since the others were stored. */
  #seenNow(): number {
    return Math.max(this.#options.clock.now(), this.#lastSeen + 1);
  }

  #add(stored: StoredSource): KnownSource {
    this.#lastSeen = Math.max(this.#lastSeen, stored.firstSeen);
    const source = new KnownSource(stored, this.#context);
    this.#sources.set(stored.name, source);
    return source;
  }

  #addSite(name: string): KnownSource {
    return this.#restore({ name, set: emptySet(), firstSeen: this.#seenNow() });
  }

  #updateSiteOf(source: KnownSource): void {
    // The members of a site that is being removed must not fail over to each other.
    const site = this.#sites.of(source);
    if (site && !this.#end.signal.aborted && policyOf(site, this.#rules)) this.#sites.update(site);
  }

  #takeOut(source: KnownSource): void {
    const { name, leaving } = source;
    // A missing `receive` key may be a truncated file, so it needs confirmation at any size.
    const held = leaving || (this.#rules.receive === undefined && !isPulled(name, this.#rules));
    const changedAt = this.#options.clock.now();
    source.end(`the source ${name} is no longer configured`);
    const causes = [{ kind: "settings" }, { kind: "source", name }] as const;
    const offered = this.#options.offer(name, undefined, { changedAt, causes, held });
    if (offered === "held") source.leaving = true;
    else void this.#forget(source, "unconfigured");
  }

  /** The effect on served resources, continuing "forgot NAME". */
  #describeForgetting(source: KnownSource): string {
    const count = ({ accepted }: KnownSource) =>
      Object.values(countOf(accepted.collections)).reduce((a, b) => a + b, 0);
    const site = this.#sites.of(source);
    if (site === undefined) return ` (resources: ${count(source)})`;
    if (!this.#isLastMember(source)) return `; ${site.name} keeps its resources`;
    return `, and with it ${site.name} (resources: ${count(site)})`;
  }

  #isLastMember(source: KnownSource): boolean {
    const site = this.#sites.of(source);
    return site !== undefined && this.#sites.members(site).length === 1;
  }

  /** Like `#remove`; the last member of a site takes the site with it. */
  async #removeWithSite(source: KnownSource, why: ForgetReason): Promise<boolean> {
    const all = this.#isLastMember(source) ? [source, this.#sites.of(source)!] : [source];
    return (await Promise.all(all.map((one) => this.#remove(one, why)))).every(Boolean);
  }

  /** Removes a source without asking the guard. Resolves to whether its file was deleted. */
  #remove(source: KnownSource, why: ForgetReason): Promise<boolean> {
    const { offer, clock } = this.#options;
    offer(source.name, undefined, { changedAt: clock.now(), trusted: true });
    return this.#forget(source, why);
  }

  async #forget(source: KnownSource, why: ForgetReason): Promise<boolean> {
    const { name } = source;
    const { allowed, onEvent, store } = this.#options;
    this.#sources.delete(name);
    source.retire(why === "unconfigured" ? "it is no longer configured" : "it was forgotten");
    this.#updateSiteOf(source);
    allowed(name, []); // its limit is forgotten too
    onEvent({ kind: "forgotten", name, why });
    const before = this.#removing.get(name);
    const removing = Promise.all([before, source.saved()]).then(() => store.remove(name)).then(
      () => true,
      (error) => {
        onEvent({ kind: "saveFailed", name, error });
        return false;
      },
    );
    this.#removing.set(name, removing);
    const removed = await removing;
    if (this.#removing.get(name) === removing) this.#removing.delete(name);
    return removed;
  }
}
