/**
 * Watches a Consul catalog for changes, and reports the changed services. It uses four blocking
 * queries, however many services there are. Their answers only hint at which services changed, so
 * those are then read. One loop does all reads, so that an older read never overtakes a newer one.
 *
 * If the list of services shows only that something changed, a survey finds out what: it compares
 * the modification indexes of all instances with those that were last read.
 */
import type { Clock } from "../../../base/util/clock.ts";
import { errorMessage } from "../../../base/util/error_message.ts";
import { TokenBucket } from "../../../base/util/token_bucket.ts";
import { untilAborted } from "../../../base/util/until_aborted.ts";
import type { RegistryFeed } from "../common/feed.ts";
import type { ConsulAnswer, ConsulApi } from "./api.ts";
import { assertNotLower, Continuity } from "./continuity.ts";
import type { CatalogChanges, CatalogMirror } from "./mirror.ts";
import { checksIn, NODES, type Query, SERVICES, STAMPS } from "./queries.ts";
import { readServices } from "./reader.ts";

/** The interval of the check for a restarted or frozen server, in milliseconds. */
const HEARTBEAT = 1000;

/** Limits each blocking query to 1 MB a second, in bytes. */
const WATCH_RATE = { burst: 2_000_000, perSecond: 1_000_000 };

/** Added to the size of each answer, which limits a query to 50 answers a second. */
const ANSWER_OVERHEAD = 20_000;

/** Limits surveys to a quarter of the time, in milliseconds. */
const SURVEY_RATE = { burst: 1000, perSecond: 250 };

/** The longest time between surveys, in milliseconds. No index shows a change of permissions. */
const SURVEY_INTERVAL = 300_000;

/** Reading a service alone costs about as much as this many services in one survey. */
const SURVEY_GAIN = 10;

/** Up to this many services are cheap to read one by one. */
const FEW_SERVICES = 16;

export interface FollowerParts {
  readonly api: ConsulApi;
  readonly mirror: CatalogMirror;
  readonly feed: RegistryFeed;
  readonly clock: Clock;
  /** Called when surveys start to read every service, because the single request has failed. */
  readonly onSlowSurveys: (reason: string) => void;
}

type List = ConsulAnswer<ReadonlyMap<string, readonly string[]>>;

/** Returns the services to read. It is called between reads, so it sees their results. */
type Hint = () => readonly string[];

/** Serves one connection. */
export class Follower {
  readonly #parts: FollowerParts;
  readonly #continuity: Continuity;
  readonly #over = new AbortController();
  /** The latest unprocessed hint of each origin. */
  readonly #hints = new Map<string, Hint>();
  #workWanted = Promise.withResolvers<void>();
  /** Resolves when the present hints have been processed. */
  #worked = Promise.withResolvers<void>();
  #surveyWanted = Promise.withResolvers<void>();
  #surveyedAt: number;
  /** The time until which {@link STAMPS} is not tried. 0 while it works. */
  #noStampsUntil = 0;
  #list = { index: 0, size: 0 };

  constructor(parts: FollowerParts) {
    this.#parts = parts;
    this.#continuity = new Continuity(parts.api);
    this.#surveyedAt = parts.clock.now();
  }

  /** Rejects when the connection fails, Consul loses its state, or `signal` is aborted. */
  async run(signal: AbortSignal): Promise<void> {
    try {
      await untilAborted(this.#follow(), signal);
    } finally {
      this.#over.abort();
    }
  }

  async #follow(): Promise<void> {
    const { api, mirror } = this.#parts;
    const { versions } = mirror;
    await api.loadToken();
    await this.#continuity.verify();
    const { value, index } = await api.read(SERVICES);
    this.#list = { index, size: value.size };
    this.#continuity.saw(index);
    mirror.list(value);
    await Promise.all([
      this.#watch(SERVICES, index, (list) => this.#takeList(list)),
      this.#watch(NODES, 0, (nodes) => () => versions.differFromNodes(nodes.value)),
      ...(["warning", "critical"] as const).map((status) =>
        this.#watch(
          checksIn(status),
          0,
          (all) => () => versions.differFromChecks(status, all.value),
        )
      ),
      this.#beat(),
      this.#survey(),
      this.#work(),
    ]);
  }

  async #watch<T>(query: Query<T>, index: number, take: (answer: ConsulAnswer<T>) => Hint) {
    const { api, clock } = this.#parts;
    const budget = new TokenBucket(WATCH_RATE);
    while (true) {
      const answer = await api.watch(query, index);
      assertNotLower(answer.index, index);
      index = answer.index;
      this.#addHint(query.path, take(answer));
      await this.#pause(budget.borrow(answer.size + ANSWER_OVERHEAD, clock.now()));
    }
  }

  #takeList({ value, index }: List): Hint {
    const { mirror } = this.#parts;
    const hasMoved = index !== this.#list.index;
    this.#list = { index, size: value.size };
    this.#continuity.saw(index);
    if (hasMoved) this.#surveyWanted.resolve();
    return () => [...mirror.list(value), ...(hasMoved ? mirror.recent : [])];
  }

  async #beat(): Promise<void> {
    const { mirror, clock } = this.#parts;
    while (true) {
      await this.#pause(HEARTBEAT);
      await this.#continuity.verify();
      this.#addHint("retries", () => mirror.due(clock.now()));
      if (clock.now() >= this.#surveyedAt + SURVEY_INTERVAL) this.#surveyWanted.resolve();
    }
  }

  /** Finds the services whose instances have changed. The list tells only that some have. */
  async #survey(): Promise<void> {
    const { clock } = this.#parts;
    const budget = new TokenBucket(SURVEY_RATE);
    while (true) {
      await untilAborted(this.#surveyWanted.promise, this.#over.signal);
      this.#surveyWanted = Promise.withResolvers();
      this.#surveyedAt = clock.now();
      this.#addHint("survey", await this.#findEdited());
      await untilAborted(this.#worked.promise, this.#over.signal);
      await this.#pause(budget.borrow(clock.now() - this.#surveyedAt, clock.now()));
    }
  }

  async #findEdited(): Promise<Hint> {
    const { api, mirror, clock, onSlowSurveys } = this.#parts;
    const all = () => mirror.ids;
    const isFew = mirror.size <= Math.max(FEW_SERVICES, this.#list.size / SURVEY_GAIN);
    if (isFew || clock.now() < this.#noStampsUntil) return all;
    try {
      const { value } = await api.read(STAMPS);
      this.#noStampsUntil = 0;
      return () => mirror.versions.differFromStamps(value);
    } catch (error) {
      await this.#continuity.verify();
      if (this.#noStampsUntil === 0) onSlowSurveys(errorMessage(error));
      this.#noStampsUntil = clock.now() + SURVEY_INTERVAL;
      return all;
    }
  }

  #addHint(origin: string, hint: Hint): void {
    this.#hints.set(origin, hint);
    this.#workWanted.resolve();
  }

  async #work(): Promise<void> {
    const { api, mirror, feed } = this.#parts;
    feed.sync((await this.#read(mirror.ids)).changed);
    while (true) {
      await untilAborted(this.#workWanted.promise, this.#over.signal);
      // A new token may see more, while the blocking queries still wait with the old one.
      if (await api.loadToken()) {
        this.#addHint("token", this.#takeList(await api.read(SERVICES)));
        this.#surveyWanted.resolve();
      }
      const [ids, worked] = [[...this.#hints.values()].flatMap((hint) => hint()), this.#worked];
      this.#hints.clear();
      this.#workWanted = Promise.withResolvers();
      this.#worked = Promise.withResolvers();
      const { changed, removed } = await this.#read(ids);
      if (changed.length + removed.length > 0) feed.update(changed, removed);
      worked.resolve();
    }
  }

  /** Rejects once the connection has ended, which ends the calling loop. */
  async #pause(ms: number): Promise<void> {
    if (ms > 0) await this.#parts.clock.sleep(ms, this.#over.signal);
    this.#over.signal.throwIfAborted();
  }

  /** Reads services, and reports those that are unreadable. */
  async #read(ids: readonly string[]): Promise<CatalogChanges> {
    const { api, mirror, feed, clock } = this.#parts;
    const read = (ids: Iterable<string>) =>
      readServices(api, this.#continuity, mirror.wanted(ids, clock.now()));
    const readings = await read(ids);
    // A single failure, or a registration between two requests, is not worth a finding.
    const surprises = readings.keys()
      .filter((id) => readings.get(id)!.kind === "unreadable" && !mirror.isUnreadable(id));
    for (const [id, reading] of await read(surprises)) readings.set(id, reading);
    this.#over.signal.throwIfAborted();
    const changes = mirror.apply(readings, clock.now());
    for (const [service, { reason, remedy }] of changes.unreadable) {
      feed.unreadable(service, remedy === undefined ? reason : `${reason}; ${remedy}`);
    }
    return changes;
  }
}
