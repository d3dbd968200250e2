/** How a site leaves an entry that it shares with others. */
import type { LiveObject } from "./objects.ts";

/** Takes the place of deleting an entry that other sites serve too. */
export interface Departure {
  /** The site that gets the entry and its rules. Absent if the one that leaves does not own them. */
  readonly successor?: string;
  readonly handedOver: readonly LiveObject[];
  /** The endpoints of the site that leaves. */
  readonly workloads: readonly LiveObject[];
}
