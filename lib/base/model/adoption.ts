/**
 * A source cannot take over an object that someone wrote by hand; an operator must hand it over.
 * This builds the commands for that, for one object or for many together.
 */

/** One change of an object's metadata, as the words of a kubectl command. */
export interface ObjectEdit {
  /** The words between `kubectl` and the object's name. */
  readonly action: string;
  readonly name: string;
  /** The words after the name. */
  readonly change: string;
  /** Edits with a lower rank are made first. */
  readonly rank: number;
}

/** The steps that hand over one object. No part of them needs quoting, except as `flags` has it. */
export interface Adoption {
  /** Set if the site lacks grants for the object. Each flag of `pinnace grant` has its value. */
  readonly grant?: { readonly site: string; readonly flags: readonly string[] } | undefined;
  readonly edits: readonly ObjectEdit[];
  /** The edits that give entries an address, where the other steps keep them without one. */
  readonly addressEdits?: readonly ObjectEdit[];
}

/** The annotation with which an operator lets a handed-over entry get an address. */
export const ADD_ADDRESS_KEY = "pinnace/add-address";

export const HELM_KEEPS = "helm.sh/resource-policy=keep";

/**
 * The step between annotating an object and labelling it. `helm uninstall` ignores the annotation.
 * A sync of Argo CD restores an annotation that Git sets, and can then prune the object.
 * After the word "run", a terminal would show the rest of the remedy as one command.
 */
export const RELEASE_STEP = {
  Helm: "remove it from the chart and do a helm upgrade, also before a helm uninstall",
  "Argo CD": "if Git sets either annotation, give it this value there too and let that sync; " +
    "then remove the object from Git and let that sync",
  Flux: "remove it from Git and let that sync",
} as const;

/** The alternative to the grants for metadata in a handover. */
export const REMOVE_METADATA = "instead of granting a label or annotation, you can remove it " +
  "from the site's files";

/** The characters of the names or flags in one command. A terminal takes lines of up to 4096. */
const MAX_LIST_LENGTH = 1000;

/** Only letters, digits and punctuation that no shell interprets, and quotes around patterns. */
const COMMAND = /^(?:pinnace grant|kubectl (?:label|annotate))(?: (?:[\w./:=,-]+|'[\w./:*-]+'))+$/;

/** Returns the commands in the order in which to run them. Equal edits share a command. */
export function adoptionCommands(adoptions: readonly Adoption[]): string[] {
  const commands: string[] = [];
  const grants = adoptions.flatMap(({ grant }) => grant ?? []);
  for (const [site, needed] of Map.groupBy(grants, ({ site }) => site)) {
    const lists = inLists(needed.flatMap(({ flags }) => flags));
    commands.push(...lists.map((flags) => `pinnace grant ${site} ${flags}`));
  }
  const edits = adoptions.flatMap(({ edits }) => edits).sort((a, b) => a.rank - b.rank);
  for (const alike of Map.groupBy(edits, ({ action, change }) => action + change).values()) {
    const { action, change } = alike[0]!;
    const lists = inLists(alike.map(({ name }) => name));
    commands.push(...lists.map((names) => `kubectl ${action} ${names} ${change}`));
  }
  return commands;
}

/** Returns the commands that give entries an address. They replace the grants for their ports. */
export function addressCommands(adoptions: readonly Adoption[]): string[] {
  return adoptionCommands(adoptions.map(({ addressEdits = [] }) => ({ edits: addressEdits })));
}

/** Whether a stored value is a command that {@link adoptionCommands} could have returned. */
export function isAdoptionCommand(value: unknown): value is string {
  return typeof value === "string" && COMMAND.test(value);
}

function inLists(words: readonly string[]): string[] {
  const lists: string[] = [];
  for (const word of new Set(words)) {
    const last = lists.at(-1);
    if (last === undefined || last.length + word.length > MAX_LIST_LENGTH) lists.push(word);
    else lists[lists.length - 1] = `${last} ${word}`;
  }
  return lists;
}
