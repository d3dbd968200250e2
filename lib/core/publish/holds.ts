/** The table of all held changes, whichever guard holds them. */
import type { Confirmation, Hold } from "./types.ts";
import { plainCommand, type Suggest } from "../../base/util/shell.ts";
import type { Alert } from "../../base/model/alerts.ts";

/** Says why a change is held and how to confirm it. */
export function explainHold({ id, message, alternative }: Hold, suggest: Suggest): string {
  const command = suggest("snapshots", "confirm", id);
  // Backquotes show where a command ends if more text follows it.
  const how = alternative === undefined ? `: ${command}` : ` \`${command}\`, or: ${alternative}`;
  return `${message}; if the removal is intended, run${how}`;
}

/** The publisher, the sources or the sinks. */
interface Holder {
  holds(): readonly Hold[];
}

export class Holds {
  readonly #publisher: Holder;
  readonly #plugins: readonly Holder[];
  readonly #suggest: Suggest;

  constructor(publisher: Holder, plugins: readonly Holder[] = [], suggest: Suggest = plainCommand) {
    this.#publisher = publisher;
    this.#plugins = plugins;
    this.#suggest = suggest;
  }

  /** Each message ends with the command that confirms the hold. */
  list(): Hold[] {
    return [this.#publisher, ...this.#plugins].flatMap((holder) => holder.holds())
      .map((hold) => ({ ...hold, message: explainHold(hold, this.#suggest) }));
  }

  /** The subject of an alert is the source, the ID of a sink's hold, or absent for the files. */
  alerts(): Alert[] {
    const ofFiles = this.#publisher.holds().find(({ part }) => part === undefined);
    return this.list().map(({ id, part, since, message, verdict: { lost } }) => ({
      kind: "held",
      ...(id !== ofFiles?.id && { subject: part ?? id }),
      since,
      message,
      ...(lost && { resources: lost }),
    }));
  }

  confirm(id: string): Confirmation {
    const all = this.list();
    const hold = all.find((one) => one.id === id);
    if (hold !== undefined) {
      hold.confirm();
      return { ok: true };
    }
    if (all.length === 0) return { ok: false, message: "no snapshot is waiting for confirmation" };
    const ids = all.map((one) => one.id);
    const cause = ids.some((one) => one.startsWith(id))
      ? `the full snapshot ID is required, not the prefix ${id}`
      : `snapshot ${id} is not held`;
    return { ok: false, message: `${cause}; waiting for confirmation: ${ids.join(", ")}` };
  }
}
