/**
 * Follows a catalog of any size on four blocking queries. They only hint at the services that have
 * changed. One loop reads those, so that an older read never overtakes a newer one.
 */
import type { Clock } from "../../base/clock.ts";
import { errorMessage } from "../../base/error_message.ts";
import { TokenBucket } from "../../base/token_bucket.ts";
import { untilAborted } from "../../base/until_aborted.ts";
import type { RegistryFeed } from "../../plugin/registry/feed.ts";
import type { Answer, ConsulApi } from "./api.ts";
import { assertNotLower, Continuity } from "./continuity.ts";
import type { Changes, Mirror } from "./mirror.ts";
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
  readonly mirror: Mirror;
  readonly feed: RegistryFeed;
  readonly clock: Clock;
  /** Called when surveys start to read every service, because the single request has failed. */
  readonly onSlowSurveys: (reason: string) => void;
}

/** Serves one connection. */
export class Follower {
  readonly #parts: FollowerParts;
  readonly #continuity: Continuity;
  readonly #over = new AbortController();
  /** The latest unprocessed answer of each query, as a function that returns services to read. */
  readonly #hints = new Map<string, () => readonly string[]>();
  readonly #surveyTime = new TokenBucket(SURVEY_RATE);
  #wake = Promise.withResolvers<void>();
  #list = { index: 0, size: 0 };
  /** A survey finds the services whose instances have changed, which the list does not tell. */
  #survey = { dueAt: 0, allowedAt: 0 };
  /** The time until which {@link STAMPS} is not tried. 0 while it works. */
  #noStampsUntil = 0;

  constructor(parts: FollowerParts) {
    this.#parts = parts;
    this.#continuity = new Continuity(parts.api);
  }

  /** Rejects when the connection fails, Consul loses its state, or `signal` is aborted. */
  async run(signal: AbortSignal): Promise<void> {
    try {
      await untilAborted(this.#follow(), signal);
    } finally {
      this.#over.abort();
      this.#wake.resolve();
    }
  }

  async #follow(): Promise<void> {
    const { api, mirror } = this.#parts;
    await api.loadToken();
    await this.#continuity.verify();
    const list = await api.read(SERVICES);
    this.#takeList(list);
    const { versions } = mirror;
    await Promise.all([
      this.#watch(SERVICES, list.index, (answer) => this.#takeList(answer)),
      this.#watch(NODES, 0, ({ value }) => versions.differFromNodes(value)),
      ...(["warning", "critical"] as const).map((status) =>
        this.#watch(checksIn(status), 0, ({ value }) => versions.differFromChecks(status, value))
      ),
      this.#beat(),
      this.#work(),
    ]);
  }

  async #watch<T>(
    query: Query<T>,
    index: number,
    hint: (answer: Answer<T>) => readonly string[],
  ): Promise<void> {
    const { api, clock } = this.#parts;
    const budget = new TokenBucket(WATCH_RATE);
    while (!this.#over.signal.aborted) {
      const answer = await api.watch(query, index);
      assertNotLower(answer.index, index);
      index = answer.index;
      this.#hints.set(query.path, () => hint(answer));
      this.#wake.resolve();
      const pause = budget.borrow(answer.size + ANSWER_OVERHEAD, clock.now());
      if (pause > 0) await clock.sleep(pause, this.#over.signal);
    }
  }

  async #beat(): Promise<void> {
    while (true) {
      await this.#parts.clock.sleep(HEARTBEAT, this.#over.signal);
      if (this.#over.signal.aborted) return;
      await this.#continuity.verify();
      this.#wake.resolve();
    }
  }

  async #work(): Promise<void> {
    const { api, mirror, feed, clock } = this.#parts;
    feed.sync((await this.#read(mirror.ids)).changed);
    this.#survey.dueAt = clock.now() + SURVEY_INTERVAL;
    while (true) {
      await this.#wake.promise;
      if (this.#over.signal.aborted) return;
      this.#wake = Promise.withResolvers();
      const ids = mirror.due(clock.now());
      if (await api.loadToken()) await this.#relist();
      const hints = [...this.#hints.values()];
      this.#hints.clear();
      await this.#update([...ids, ...hints.flatMap((hint) => hint())]);
      const { dueAt, allowedAt } = this.#survey;
      if (clock.now() >= Math.max(dueAt, allowedAt)) await this.#runSurvey();
    }
  }

  /** A new token may see more, while the blocking queries still wait with the old one. */
  async #relist(): Promise<void> {
    const list = await this.#parts.api.read(SERVICES);
    this.#hints.set("new token", () => this.#takeList(list));
    this.#survey.dueAt = 0;
  }

  #takeList({ value, index }: Answer<ReadonlyMap<string, readonly string[]>>): string[] {
    const { mirror } = this.#parts;
    const hasMoved = index !== this.#list.index;
    this.#list = { index, size: value.size };
    this.#continuity.saw(index);
    if (hasMoved) this.#survey.dueAt = 0;
    return [...mirror.list(value), ...(hasMoved ? mirror.recent : [])];
  }

  async #runSurvey(): Promise<void> {
    const { clock } = this.#parts;
    const start = clock.now();
    await this.#update(await this.#findEdited());
    const now = clock.now();
    const pause = this.#surveyTime.borrow(now - start, now);
    this.#survey = { dueAt: now + SURVEY_INTERVAL, allowedAt: now + pause };
    if (pause > 0) void clock.sleep(pause + 1, this.#over.signal).then(() => this.#wake.resolve());
  }

  /** Returns the services whose instances may have changed. */
  async #findEdited(): Promise<readonly string[]> {
    const { api, mirror, clock, onSlowSurveys } = this.#parts;
    const { ids } = mirror;
    const isFew = ids.length <= Math.max(FEW_SERVICES, this.#list.size / SURVEY_GAIN);
    if (isFew || clock.now() < this.#noStampsUntil) return ids;
    try {
      const { value } = await api.read(STAMPS);
      this.#noStampsUntil = 0;
      return mirror.versions.differFromStamps(value);
    } catch (error) {
      await this.#continuity.verify();
      if (this.#noStampsUntil === 0) onSlowSurveys(errorMessage(error));
      this.#noStampsUntil = clock.now() + SURVEY_INTERVAL;
      return ids;
    }
  }

  async #update(ids: readonly string[]): Promise<void> {
    const { changed, removed } = await this.#read(ids);
    if (changed.length + removed.length > 0) this.#parts.feed.update(changed, removed);
  }

  /** Reads services, and reports those that are unreadable. */
  async #read(ids: readonly string[]): Promise<Changes> {
    const { api, mirror, feed, clock } = this.#parts;
    const read = (ids: Iterable<string>) => readServices(api, this.#continuity, mirror.wanted(ids));
    const readings = await read(ids);
    // A single failure, or a registration between two requests, is not worth a finding.
    const surprises = readings.keys()
      .filter((id) => readings.get(id)!.kind === "unreadable" && !mirror.isUnreadable(id));
    for (const [id, reading] of await read(surprises)) readings.set(id, reading);
    this.#over.signal.throwIfAborted();
    const changes = mirror.apply(readings, clock.now());
    for (const [service, reason] of changes.unreadable) feed.unreadable(service, reason);
    return changes;
  }
}
