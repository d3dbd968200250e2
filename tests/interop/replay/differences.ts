/**
 * Compares the responses of two servers to one transcript.
 *
 * @module
 */
import { xdsTypeByUrl } from "../../../lib/base/model/xds_type.ts";
import type { WireResource, WireResponse } from "./control_planes.ts";
import type { Phase } from "./player.ts";

/** A difference between the responses of two servers in one phase. */
export type Difference =
  & {
    /** The client and mode. */
    readonly transcript: string;
    readonly mode: "sotw" | "delta";
    /** The label of the phase. */
    readonly phase: string;
  }
  & (
    /** The responses for one type differ. */
    | {
      readonly kind: "answers";
      /** The last part of the type URL. */
      readonly type: string;
      readonly ours: readonly string[];
      readonly theirs: readonly string[];
    }
    /** The types were sent in a different order after a change. */
    | {
      readonly kind: "order";
      readonly ours: readonly string[];
      readonly theirs: readonly string[];
    }
    /** The streams ended differently. */
    | { readonly kind: "end"; readonly ours: string; readonly theirs: string }
  );

/** The phases recorded from both servers for one transcript. */
export interface Comparison {
  readonly transcript: string;
  readonly mode: "sotw" | "delta";
  readonly ours: readonly Phase[];
  readonly theirs: readonly Phase[];
}

/** Returns all differences. */
export function differences({ transcript, mode, ours, theirs }: Comparison): Difference[] {
  const place = (phase: string) => ({ transcript, mode, phase });
  const found: Difference[] = [];
  const shownOurs = new ResponseFormatter();
  const shownTheirs = new ResponseFormatter();
  for (const [index, our] of ours.entries()) {
    const their = theirs[index]!;
    const types = [...our.responses, ...their.responses].map(({ type }) => type);
    for (const type of new Set(types)) {
      const answers = { ours: shownOurs.all(our, type), theirs: shownTheirs.all(their, type) };
      if (`${answers.ours}` === `${answers.theirs}`) continue;
      found.push({ ...place(our.label), kind: "answers", type: shortOf(type), ...answers });
    }
    const order = { ours: firstOf(our), theirs: firstOf(their) };
    const common = ({ ours, theirs }: typeof order) => ours.filter((type) => theirs.includes(type));
    // On a new stream, the order depends on the timing of the requests.
    const isChange = our.label.includes(", ");
    if (
      isChange && `${common(order)}` !== `${common({ ours: order.theirs, theirs: order.ours })}`
    ) {
      found.push({ ...place(our.label), kind: "order", ...order });
    }
    if (our.ended !== their.ended) {
      const end = { ours: our.ended ?? "open", theirs: their.ended ?? "open" };
      found.push({ ...place(our.label), kind: "end", ...end });
    }
  }
  return found;
}

/** Returns the last part of a type URL. */
export function shortOf(typeUrl: string): string {
  return typeUrl.slice(Math.max(typeUrl.lastIndexOf("."), typeUrl.lastIndexOf("/")) + 1);
}

/**
 * Returns the xDS types of a phase in order of first appearance. Istio kinds are omitted, because
 * their order does not matter.
 */
function firstOf({ responses }: Phase): string[] {
  const types = responses.filter(({ type }) => xdsTypeByUrl(type) !== undefined);
  return [...new Set(types.map(({ type }) => shortOf(type)))];
}

/**
 * Formats a server's responses for comparison. Versions and encodings differ between servers, so
 * the contents of each resource are numbered in order of first appearance.
 */
class ResponseFormatter {
  readonly #contents = new Map<string, string[]>();

  all({ responses }: Phase, type: string): string[] {
    return responses.filter((response) => response.type === type).map((r) => this.#one(r));
  }

  #one({ type, resources, removed }: WireResponse): string {
    const names = resources.map((resource) => {
      const other = resource.anyType === type ? "" : ` as ${shortOf(resource.anyType)}`;
      return `${resource.name}@${this.#number(type, resource)}${other}`;
    });
    return [...names.sort(), ...[...removed].sort().map((name) => `-${name}`)].join(" ") ||
      "nothing";
  }

  #number(type: string, { name, bytes }: WireResource): number {
    const key = `${type} ${name}`;
    const seen = this.#contents.get(key) ?? [];
    this.#contents.set(key, seen);
    if (!seen.includes(bytes)) seen.push(bytes);
    return seen.indexOf(bytes) + 1;
  }
}
