/** Asks the instance that runs with the checked files what it knows about its sinks. */
import type * as z from "zod";
import { unhealthyAddresses } from "../../admin/checks.ts";
import { checksSchema } from "../../admin/checks_schema.ts";
import { statusSchema } from "../../admin/status_schema.ts";
import { type Sync, type SyncObstacle, syncSchema } from "../../admin/sync_schema.ts";
import { listFirst, withoutPrefix } from "../../../base/util/text.ts";
import { MAX_LISTED } from "../../daemon/sync_report.ts";
import { ruleFor, sinkFacts } from "../../../base/model/peer_rules.ts";
import type { Settings, SinkSettings } from "../../../base/model/settings.ts";
import { SERVING } from "../../../core/plugin/diagnosis/dry_run_steps.ts";
import {
  type CheckStep,
  failed,
  type SinkAnswer,
  warning,
} from "../../../core/plugin/diagnosis/step.ts";
import { AdminError, requestAdmin } from "../admin/client.ts";
import { OutdatedError } from "../admin/error.ts";
import { describeMismatch } from "../admin/identity.ts";
import { locate, type Located } from "../admin/locate.ts";
import { isPipe } from "../input/paths.ts";
import { deadBackendPrefix, waveIn } from "../../../base/model/wire_phrases.ts";

interface Found {
  readonly located: Located;
  readonly sync: Sync;
}

/** The kinds of obstacle that keep the files from every sink. */
const HOLDING_BACK: readonly string[] = ["config", "held", "withheld", "pinned"];

/** The kinds of obstacle that do not delay the files on their way to a sink. */
const BESIDE_SINKS: readonly string[] = ["peer", "check", "ineffective"];

const MAX_NAMED = 5;

const sinksSchema = statusSchema.pick({ sinks: true });

const SEE_STATUS = "`pinnace status` with the edge's --config has the details";

/** Each request is made once, when it is first needed. */
export class RunningEdge {
  readonly #config: string;
  #found: Promise<Found | undefined> | undefined;
  #outdated: OutdatedError | undefined;
  #sinks: Promise<z.infer<typeof sinksSchema> | undefined> | undefined;

  constructor(config: string) {
    this.#config = config;
  }

  /** Returns undefined if no such instance answers, or if it has not sent these files to the sink. */
  async answerOf(sink: string): Promise<SinkAnswer | undefined> {
    const { sync } = await this.#find() ?? {};
    if (sync?.files === undefined) return undefined;
    const obstacles = sync.waitingFor.filter(({ kind }) => !BESIDE_SINKS.includes(kind));
    if (obstacles.some(({ kind }) => kind !== "sink")) return undefined;
    const own = obstacles.find(({ subject }) => subject === sink);
    // The list is cut off, so with many sinks this one may be missing from it.
    return own === undefined && obstacles.length >= MAX_LISTED
      ? undefined
      : { problem: own?.message };
  }

  /** Warns of each cause for which the instance keeps the files from a sink. */
  async heldBackSteps(sink: SinkSettings, { peers }: Settings): Promise<CheckStep[]> {
    const { sync } = await this.#find() ?? {};
    if (this.#outdated) return [failed(SERVING, this.#outdated.problem, OutdatedError.REMEDY)];
    const wave = ruleFor(peers, sinkFacts(sink.name))?.wave ?? sink.wave;
    const causes = sync?.waitingFor.filter((one) => holdsBack(one, wave)) ?? [];
    return causes.slice(0, MAX_NAMED).map(({ message }) =>
      warning(SERVING, `the running edge holds changes back: ${message}`, SEE_STATUS)
    );
  }

  /** Warns of the backends whose ports the sink's tunnels have closed. */
  async deadBackendSteps({ name, tunnel }: SinkSettings): Promise<CheckStep[]> {
    const found = tunnel && await this.#find();
    if (found === undefined) return [];
    this.#sinks ??= unlessUnreachable(async () =>
      sinksSchema.safeParse(await requestAdmin(found.located, "/api/v1/status")).data
    );
    const tunnels = (await this.#sinks)?.sinks.find((one) => one.name === name)?.tunnels ?? [];
    const dead = tunnels.flatMap(({ deadBackends = [] }) => deadBackends)
      .map(({ target, reason }) =>
        `${target} (${withoutPrefix(reason, deadBackendPrefix(target))})`
      );
    if (dead.length === 0) return [];
    return [warning(
      "tunnel",
      `the running edge cannot connect to ${listFirst([...new Set(dead)], MAX_NAMED)}`,
      "start the backend or correct the endpoint; its tunnel port then opens again by itself",
    )];
  }

  /** Returns the addresses that fail their checks, by service. */
  async unhealthy(): Promise<Map<string, string[]>> {
    const found = await this.#find();
    const body = found &&
      await unlessUnreachable(() => requestAdmin(found.located, "/api/v1/checks"));
    const { endpoints = [] } = checksSchema.safeParse(body).data ?? {};
    const byService = Map.groupBy(endpoints, ({ service }) => service);
    return new Map(byService.entries().map(([name, all]) => [name, unhealthyAddresses(all)]));
  }

  #find(): Promise<Found | undefined> {
    return this.#found ??= unlessUnreachable(async () => {
      if (isPipe(this.#config)) return undefined;
      const located = locate({ config: this.#config });
      const body = await requestAdmin(located, "/api/v1/sync").catch((error) => {
        if (!(error instanceof OutdatedError)) throw error;
        this.#outdated = error;
      });
      const { data: sync } = syncSchema.safeParse(body);
      if (sync?.config === undefined) return undefined;
      return describeMismatch(located, sync) === undefined ? { located, sync } : undefined;
    });
  }
}

/** An obstacle names only the first wave that lacks the files. The later ones lack them too. */
function holdsBack({ kind, subject = "" }: SyncObstacle, wave: number): boolean {
  if (kind !== "wave") return HOLDING_BACK.includes(kind);
  return wave >= Number(waveIn(subject));
}

async function unlessUnreachable<T>(ask: () => Promise<T>): Promise<T | undefined> {
  try {
    return await ask();
  } catch (error) {
    if (error instanceof AdminError) return undefined;
    throw error;
  }
}
