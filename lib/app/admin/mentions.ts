/**
 * Lets one output explain each problem once. The status has the same cause in several fields, such
 * as an alert, a sink and a peer, so that each field of the JSON can be read alone.
 *
 * A cause is identified by its text, whatever that says. It can have no other ID, because it passes
 * through the NACKs and reports of other processes, which keep only the text.
 */
import { explainBlock, keyOf } from "../../base/model/blocks.ts";
import type { BlockedItem } from "./blocked_schema.ts";
import { completeRemedy, receiverFlagsOf } from "./receiver_commands.ts";
import type { Status } from "./status_schema.ts";
import { lagPrefix } from "../../base/model/wire_phrases.ts";
import { listShortener } from "./block_lists.ts";

/** A shorter cause is hardly longer than a reference, and may match other text by chance. */
const MIN_CAUSE = 20;
/** Bounds the work for each message. Further causes are printed wherever they occur. */
const MAX_CAUSES = 400;

/** The alerts that quote the remedy of an object which this receiver has judged. */
const GRANT_ALERTS: readonly string[] = ["exceedsGrants", "hostContested"];

type AlertText = Pick<Status["alerts"][number], "kind" | "message">;
type FindingText = Pick<Status["findings"][number], "subject" | "message" | "hint">;

/** A section of the output, and the row in it. */
interface Place {
  readonly section: string;
  readonly row?: string | undefined;
}

/** The cause and remedy of a blocked object, or a reference to the place that has them. */
export interface BlockDetail {
  readonly text: string;
  readonly isReference?: true;
}

export class Mentions {
  readonly #status: Status;
  readonly #blocked: readonly BlockedItem[];
  /** Longest first, because one cause may contain another. */
  readonly #causes: readonly string[];
  readonly #explained = new Map<string, Place>();
  readonly #blockReference: string;
  readonly #shortenLists: (message: string) => string;

  /** The output explains the `blocked` objects in `section`, wherever in it that is. */
  constructor(status: Status, blocked: readonly BlockedItem[], section: string) {
    this.#status = status;
    this.#blocked = blocked;
    this.#blockReference = referTo({ section }, section);
    this.#shortenLists = listShortener(this.#blockReference);
    for (const block of blocked) {
      this.#explained.set(explainBlock(block), { section });
      this.#explained.set(`${block.reason}; ${block.remedy}`, { section });
      if (!this.#hasAlert(block)) this.#explained.set(block.reason, { section });
    }
    const distinct = new Set([...this.#explained.keys(), ...causesIn(status)]);
    this.#causes = [...distinct].filter(({ length }) => length >= MIN_CAUSE)
      .slice(0, MAX_CAUSES).sort((a, b) => b.length - a.length);
  }

  /** Whether other parts of the output may refer to this message, which then must not be cut. */
  hasCause(message: string): boolean {
    return this.#causes.some((cause) => message.includes(cause));
  }

  /**
   * Returns the message with references in place of the causes that the output has explained
   * already. Call it in the order of the output.
   */
  once(message: string, section: string, row?: string): string {
    if (message.length < MIN_CAUSE) return message;
    let text = message;
    for (const cause of this.#causes) {
      const first = this.#explained.get(cause);
      if (first !== undefined) text = replaceCause(text, cause, referTo(first, section));
    }
    this.#record(text, { section, row });
    return this.#shortenLists(text);
  }

  /** Like {@link once}, for an alert. That of a hold stays whole, because its blocks refer to it. */
  alert({ kind, message }: AlertText, section: string, row?: string): string {
    if (kind === "held") {
      this.#record(message, { section, row });
      return message;
    }
    const text = this.once(message, section, row);
    return GRANT_ALERTS.includes(kind) ? completeRemedy(text, receiverFlagsOf(this.#status)) : text;
  }

  /** Returns a finding, or only a reference if a blocked object has its cause and remedy. */
  finding<T extends FindingText>(finding: T): T {
    const { subject, message, hint } = finding;
    const isExplained = this.#blocked.some(({ name, reason, remedy }) =>
      remedy === hint && (name === subject || message.includes(reason))
    );
    return isExplained ? { ...finding, message: this.#blockReference, hint: undefined } : finding;
  }

  /** Returns the detail of each blocked object. `holdAlert` says where the alerts of holds are. */
  blockDetails(holdAlert: string): BlockDetail[] {
    const flags = receiverFlagsOf(this.#status);
    const completed = this.#blocked.map((block) =>
      block.source === undefined ? block : { ...block, remedy: completeRemedy(block.remedy, flags) }
    );
    return explainBlocks(completed)
      .map((detail, at) =>
        this.#hasAlert(this.#blocked[at]!)
          ? { text: `see ${holdAlert}`, isReference: true }
          : detail
      );
  }

  #record(text: string, place: Place): void {
    for (const cause of this.#causes) {
      if (!this.#explained.has(cause) && text.includes(cause)) this.#explained.set(cause, place);
    }
  }

  /** Whether this instance holds the object. Its alert then has the whole command that confirms. */
  #hasAlert({ code, remedy }: BlockedItem): boolean {
    if (code !== "held") return false;
    const [command] = /pinnace snapshots confirm \w+/.exec(remedy) ?? [];
    return command !== undefined &&
      this.#status.alerts.some(({ kind, message }) => kind === "held" && message.includes(command));
  }
}

/** Returns the cause and the remedy of each object, or a reference to another that has them. */
export function explainBlocks(objects: readonly BlockedItem[]): BlockDetail[] {
  const causes = new Set(
    objects.filter(({ waitsFor }) => !waitsFor).map((one) => `${keyOf(one)} ${one.reason}`),
  );
  const first = new Map<string, BlockedItem>();
  return objects.map((block) => {
    if (causes.has(`${block.waitsFor} ${block.reason}`)) {
      return { text: `waits for ${block.waitsFor}` };
    }
    const detail = explainBlock(block);
    const same = first.get(detail);
    if (same !== undefined) return { text: `as for ${keyOf(same)}`, isReference: true };
    first.set(detail, block);
    return { text: detail };
  });
}

/** Yields the texts that state a cause, and that other messages may quote. */
function* causesIn(status: Status): Iterable<string> {
  const { withheld = [], listen, certificates, health, findings, peers, sinks, sources } = status;
  const texts = [
    withheld.map(({ message }) => message),
    listen.map(({ problem }) => problem),
    certificates.flatMap(({ problem, unsaved }) => [problem, unsaved]),
    health?.endpoints.map(({ blocked }) => blocked) ?? [],
    sinks.flatMap(({ unresolved, behind, links, tunnels = [] }) => [
      unresolved,
      behind?.reason,
      ...links.map(({ address }) => behind?.reason.split(lagPrefix(address))[1]),
      ...links.map(({ lastError }) => lastError),
      ...tunnels.map(({ lastError }) => lastError?.message),
    ]),
    peers.flatMap(({ subscriptions }) => subscriptions.map(({ lastNack }) => lastNack)),
    sources.flatMap(({ refused, held, lastError, report, tunnel }) => [
      refused?.message,
      held?.message,
      lastError,
      report?.problem,
      tunnel?.lastError?.message,
    ]),
    findings.filter(({ runtime }) => runtime)
      .flatMap(({ message, hint }) => [message, hint && `${message}; ${hint}`]),
  ];
  for (const text of texts.flat()) if (text) yield text;
}

function referTo(first: Place, section: string): string {
  const isSameSection = first.section === section && first.row !== undefined;
  return isSameSection ? `as for ${first.row}` : `see ${first.section}`;
}

/** Also replaces a cause whose end has been cut off. */
function replaceCause(text: string, cause: string, reference: string): string {
  const start = cause.slice(0, MIN_CAUSE);
  if (!text.includes(start)) return text;
  const replaced = text.replaceAll(cause, () => reference);
  const cut = replaced.lastIndexOf("…");
  const from = replaced.lastIndexOf(start, cut);
  const isCut = cut >= 0 && from >= 0 && cause.startsWith(replaced.slice(from, cut));
  return isCut ? replaced.slice(0, from) + reference + replaced.slice(cut + 1) : replaced;
}
