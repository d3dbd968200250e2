/** The states that `service_verdicts.ts` gives to services, and the form of its result. */
import type { Block } from "../../base/model/blocks.ts";
import type { RefusedService } from "./refused_services.ts";

/**
 * The worst first. A change of a `delayed` service is blocked without being refused. A `warned` one
 * has a finding, and filters keep a `filtered` one from every sink.
 */
export const TROUBLE_STATES = [
  "failing",
  "refused",
  "delayed",
  "degraded",
  "warned",
  "filtered",
] as const;

export type TroubleState = typeof TROUBLE_STATES[number];

export interface TroubledService {
  readonly name: string;
  readonly state: TroubleState;
  /** Set for a site's service that is not served at all. Another site may serve one of that name. */
  readonly unserved?: RefusedService;
}

export interface ServiceVerdicts {
  /** The worst first. A service that is not here has no known problem. */
  readonly troubled: readonly TroubledService[];
  /** By service. Has the planned stages too. */
  readonly blocks: ReadonlyMap<string, ServiceBlock>;
  readonly refusals: readonly RefusedService[];
  readonly withoutSink: ReadonlySet<string>;
}

/** The most serious block of a service's objects. */
export interface ServiceBlock {
  readonly block: Block;
  readonly destination?: string | undefined;
  readonly source?: string | undefined;
}
