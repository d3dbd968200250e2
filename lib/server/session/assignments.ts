/**
 * What each peer is to get of the newest publication: its rule says which view, and rules may change
 * with any publication.
 *
 * @module
 */
import type { ClientKind, PeerRule } from "../../model/settings.ts";
import type { Publication } from "../../snapshot/cache.ts";
import type { Snapshot } from "../../snapshot/snapshot.ts";
import { clientKind, type PeerFacts, ruleFor } from "../../view/peer_rules.ts";
import type { ClientViews, ViewKind } from "../../view/client_views.ts";
import { type ClientPlace, placeOf } from "../../view/client_place.ts";
import { NO_REVISION, revisionOf, Revisions } from "../../view/revisions.ts";
import { LimitedSelects, type Select, Views } from "../../view/select.ts";
import { SidecarScopes } from "../../view/rules/sidecar_scopes.ts";
import type { SidecarScope } from "../../view/rules/sidecars.ts";

/** What is settled for one peer. */
export interface Assignment {
  /** Which of the rules of `peers` matched, counted from 1; absent: none. */
  readonly rule?: number;
  readonly kind: ClientKind;
  /** In which wave its rule puts it; absent: no rule does. */
  readonly wave?: number;
  readonly select: Select;
  /** Where the client says that it is; absent: it does not, or is no client with a view of its own. */
  readonly place?: ClientPlace;
}

const EVERYTHING: Select = { namespaces: [], labels: {} };

/** What holds for a peer of which nothing is known yet. */
export const UNASSIGNED: Assignment = { kind: "istio", select: EVERYTHING };

/** What peers of one select get of the newest publication, by the kind of client and what it sees. */
type ByKind = Map<string, Snapshot>;

/** A view that was asked for. */
type Asked = readonly [kind: ViewKind, select: Select, reach?: SidecarScope];

/** Knows the newest publication and its rules, and makes each view once for all peers that share it. */
export class Assignments {
  readonly #views: Views;
  readonly #clientViews: ClientViews | undefined;
  readonly #current = new Map<Select, ByKind>();
  /** Client views that were asked for since the newest publication. */
  readonly #asked = new Map<Select, Map<string, Asked>>();
  readonly #limited = new LimitedSelects();
  readonly #reaches = new SidecarScopes();
  readonly #revisions = new Revisions();
  /** Selects of a rule (or of none), by the revision of the peer. */
  readonly #selects = new Map<PeerRule | undefined, Map<string, Select>>();
  #publication: Publication | undefined;
  #rules: readonly PeerRule[] = [];

  /** Without client views every peer gets Istio's kinds alone. */
  constructor(clientViews?: ClientViews, views: Views = new Views()) {
    this.#views = views;
    this.#clientViews = clientViews;
  }

  /** What is published, if anything was. */
  get publication(): Publication | undefined {
    return this.#publication;
  }

  /** The rules in force: the same object as long as they say the same of every peer. */
  get rules(): readonly PeerRule[] {
    return this.#rules;
  }

  /** Takes a new publication. */
  take(publication: Publication): void {
    this.#publication = publication;
    // Every peer there is asks at every publication: what none asked for at the last one is not needed.
    this.#views.retain(this.#current.keys(), this);
    this.#clientViews?.retain(this.#used());
    this.#asked.clear();
    this.#current.clear();
    this.#reaches.take(publication.snapshot);
    const { peers } = publication.snapshot.settings;
    const moved = this.#revisions.take(publication.snapshot);
    if (sameRules(peers, this.#rules) && !moved) return;
    this.#rules = [...peers];
    this.#selects.clear();
  }

  /** What the rules in force say of a peer. */
  assign(peer: PeerFacts): Assignment {
    const rule = ruleFor(this.#rules, peer);
    const kind = clientKind(rule, peer);
    const wanted = this.#selectOf(rule, revisionOf(rule, kind, peer));
    const select = this.#limited.of(wanted, peer.rights);
    const place = kind === "istio" ? undefined : placeOf(peer);
    const placed = place === undefined ? {} : { place };
    if (rule === undefined) return { kind, select, ...placed };
    const wave = rule.wave === undefined ? {} : { wave: rule.wave };
    return { rule: this.#rules.indexOf(rule) + 1, kind, ...wave, select, ...placed };
  }

  /** One object for all peers that are limited alike; revisions that no object names are alike. */
  #selectOf(rule: PeerRule | undefined, revision: string | undefined): Select {
    const { inUse } = this.#revisions;
    if (revision === undefined || inUse.size === 0) return rule ?? EVERYTHING;
    const known = inUse.has(revision) ? revision : NO_REVISION;
    let selects = this.#selects.get(rule);
    if (selects === undefined) this.#selects.set(rule, selects = new Map());
    const select = selects.get(known) ?? { ...(rule ?? EVERYTHING), revision: known };
    selects.set(known, select);
    return select;
  }

  /**
   * What a peer of this assignment is to get of the newest publication; undefined before the first, and
   * as long as the view that it needs is being made for the first time.
   */
  snapshotOf({ select, kind, place }: Assignment): Snapshot | undefined {
    if (this.#publication === undefined) return undefined;
    let views = this.#current.get(select);
    if (views === undefined) this.#current.set(select, views = new Map());
    const reach = place && this.#reaches.reachOf(place);
    const key = reach === undefined ? kind : `${kind} ${reach.key}`;
    const known = views.get(key);
    if (known !== undefined) return known;
    const selected = this.#views.of(select, this.#publication.snapshot, this);
    if (kind === "istio" || this.#clientViews === undefined) {
      views.set(key, selected);
      return selected;
    }
    const asked = this.#asked.get(select) ?? new Map<string, Asked>();
    this.#asked.set(
      select,
      asked.set(key, reach === undefined ? [kind, select] : [kind, select, reach]),
    );
    const { view, current } = this.#clientViews.of(kind, select, selected, reach);
    if (current) views.set(key, view!);
    return view;
  }

  /** Whether a view that {@link snapshotOf} gave is of the newest publication, and no earlier one that stands in. */
  isCurrent({ select }: Assignment, view: Snapshot): boolean {
    return this.#current.get(select)?.values().some((one) => one === view) ?? false;
  }

  /** Client views are to be made again of the same publication: addresses of names changed. */
  refresh(): void {
    for (const views of this.#current.values()) {
      for (const kind of views.keys()) if (kind !== "istio") views.delete(kind);
    }
  }

  *#used(): Iterable<Asked> {
    for (const asked of this.#asked.values()) yield* asked.values();
  }
}

function sameRules(a: readonly PeerRule[], b: readonly PeerRule[]): boolean {
  return a === b || JSON.stringify(a) === JSON.stringify(b);
}
