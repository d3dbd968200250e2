/**
 * A source is removed when the operator forgets it, when it has been away too long, or when the
 * configuration no longer allows it. This file removes the source from the table of sources, from
 * the served objects and from the store. Only a removal by the configuration has to pass the guard.
 * Here a _site_ is an HA pair, and its _members_ are its edges.
 */
import { plainCommand, type Suggest } from "../../base/util/shell.ts";
import type { ActionOutcome } from "../../core/publish/types.ts";
import { countByKind } from "./limit_set.ts";
import type { SourceStore } from "./received.ts";
import type { Sites } from "./sites.ts";
import type { KnownSource } from "./source.ts";
import type { SourceServices } from "./source_context.ts";
import type { ForgetReason } from "./source_events.ts";
import { isPulled, type SourceRules } from "./source_rules.ts";

export interface RemovalOptions extends Pick<SourceServices, "merge" | "onEvent"> {
  readonly store: SourceStore;
  readonly suggest?: Suggest;
}

export class SourceRemovals {
  readonly #sources: Map<string, KnownSource>;
  readonly #sites: Sites;
  readonly #options: RemovalOptions;
  readonly #onRemoved: (source: KnownSource) => void;
  readonly #pending = new Map<string, Promise<boolean>>();

  /** `onRemoved` is called when a source has left `sources` and `sites`. */
  constructor(
    sources: Map<string, KnownSource>,
    sites: Sites,
    options: RemovalOptions,
    onRemoved: (source: KnownSource) => void,
  ) {
    this.#sources = sources;
    this.#sites = sites;
    this.#options = options;
    this.#onRemoved = onRemoved;
  }

  /** Returns the deletion of a source's file, if it runs. A source that reconnects is saved after it. */
  pending(name: string): Promise<boolean> | undefined {
    return this.#pending.get(name);
  }

  /** Removes a disconnected source, or a site with its members, for an operator. */
  async request(name: string): Promise<ActionOutcome> {
    const source = this.#sources.get(name);
    if (source === undefined) {
      const { suggest = plainCommand } = this.#options;
      return {
        ok: false,
        message: `unknown source ${name}; see \`${suggest("sources", "list")}\``,
      };
    }
    const all = [source, ...this.#sites.members(source)];
    const connected = all.find(({ isConnected }) => isConnected);
    if (connected !== undefined) {
      const message = `${connected.name} is connected and would send its resources again; ` +
        "stop it first, or remove it from the configuration";
      return { ok: false, message };
    }
    const effect = this.#describeEffect(source);
    const removed = await Promise.all(all.map((one) => this.removeWithSite(one, "requested")));
    return removed.every(Boolean) ? { ok: true, message: `forgot ${name}${effect}` } : {
      ok: false,
      message:
        `forgot ${name}, but a restart would restore it: its file cannot be deleted (see the log)`,
    };
  }

  /** Removes a source that the rules no longer allow, unless the guard holds that. */
  removeGuarded(source: KnownSource, rules: SourceRules): void {
    const { name, leaving } = source;
    // A missing `receive` key may be a truncated file, so it needs confirmation at any size.
    const strict = leaving || (rules.receive === undefined && !isPulled(name, rules));
    source.end(`source ${name} was removed from the configuration`);
    const causes = [{ kind: "settings" }, { kind: "source", name }] as const;
    source.offerRemoval({ strict }, causes);
    if (source.hold !== undefined) source.leaving = true;
    else void this.#forget(source, "unconfigured");
  }

  /** Removes a source, and also its site if it is the last member. */
  async removeWithSite(source: KnownSource, why: ForgetReason): Promise<boolean> {
    const all = this.#isLastMember(source) ? [source, this.#sites.of(source)!] : [source];
    return (await Promise.all(all.map((one) => this.remove(one, why)))).every(Boolean);
  }

  /** Removes a source, bypassing the guard. Resolves to whether its file was deleted. */
  remove(source: KnownSource, why: ForgetReason): Promise<boolean> {
    source.offerRemoval("unguarded");
    return this.#forget(source, why);
  }

  /** Describes the effect on served resources. The result is appended to "forgot NAME". */
  #describeEffect(source: KnownSource): string {
    const count = ({ accepted }: KnownSource) =>
      Object.values(countByKind(accepted.collections)).reduce((a, b) => a + b, 0);
    const site = this.#sites.of(source);
    if (site === undefined) return ` (resources: ${count(source)})`;
    if (!this.#isLastMember(source)) return `; ${site.name} keeps its resources`;
    return `, and with it ${site.name} (resources: ${count(site)})`;
  }

  #isLastMember(source: KnownSource): boolean {
    const site = this.#sites.of(source);
    return site !== undefined && this.#sites.members(site).length === 1;
  }

  async #forget(source: KnownSource, why: ForgetReason): Promise<boolean> {
    const { name } = source;
    const { merge, onEvent, store } = this.#options;
    this.#sources.delete(name);
    this.#sites.delete(source);
    source.retire(
      why === "unconfigured" || why === "replaced"
        ? "the source was removed from the configuration"
        : "the source was forgotten",
    );
    this.#onRemoved(source);
    merge.allow(name, []); // clears its namespace limit
    merge.setGrants(name, undefined);
    onEvent({ kind: "forgotten", name, why });
    const before = this.#pending.get(name);
    const removing = Promise.all([before, source.saved()]).then(() => store.remove(name)).then(
      () => true,
      (error) => {
        onEvent({ kind: "saveFailed", name, error });
        return false;
      },
    );
    this.#pending.set(name, removing);
    const removed = await removing;
    if (this.#pending.get(name) === removing) this.#pending.delete(name);
    return removed;
  }
}
