/** A model of three valid files, and the edits that operators make to them. */
import fc from "../../../fast_check.ts";

export const MAIN = "c.yaml";
export const FILES = [MAIN, "s/a.yaml", "s/b.yaml"];

/** A service in the short form or as a ServiceEntry, or a DestinationRule. */
export interface Item {
  readonly form: "service" | "entry" | "rule";
  readonly name: string;
  readonly value: number;
  readonly file: string;
}

export interface Model {
  readonly items: readonly Item[];
  /** The files that write `services: []` or an empty List where they have none. */
  readonly explicit: readonly string[];
  readonly include: "folder" | "empty" | "absent";
}

export const START: Model = {
  items: [
    { form: "service", name: "u", value: 1, file: MAIN },
    { form: "service", name: "v", value: 1, file: "s/a.yaml" },
    { form: "rule", name: "v", value: 1, file: "s/a.yaml" },
    { form: "entry", name: "w", value: 1, file: "s/b.yaml" },
  ],
  explicit: [],
  include: "folder",
};

export const edit = fc.record({
  kind: fc.constantFrom(
    ...["add", "add", "remove", "remove", "change", "move", "move", "convert", "convert"],
    ...["undo", "undo", "tidy", "include"],
  ),
  index: fc.nat(11),
  form: fc.constantFrom<Item["form"]>("service", "entry", "rule"),
  name: fc.constantFrom("u", "v", "w", "x", "z"),
  value: fc.constantFrom(1, 12, 123),
  file: fc.constantFrom(...FILES),
});

export type Edit = typeof edit extends fc.Arbitrary<infer Value> ? Value : never;

export function keyOf({ form, name }: Pick<Item, "form" | "name">): string {
  return `${form === "rule" ? "rule" : "entry"} ${name}`;
}

/** Returns the model after an edit. `earlier` is the one before the last edit. */
export function edited(model: Model, earlier: Model, change: Edit): Model {
  const { kind, index, form, name, value, file } = change;
  const item = model.items[index % model.items.length];
  const others = model.items.filter((one) => one !== item);
  if (kind === "undo") return earlier;
  if (kind === "tidy") return { ...model, explicit: [] };
  if (kind === "include") {
    return { ...model, include: model.include === "folder" ? "absent" : "folder" };
  }
  if (kind === "add" || item === undefined) {
    const kept = model.items.filter((one) => keyOf(one) !== keyOf(change));
    return { ...model, items: [...kept, { form, name, value, file }] };
  }
  if (kind === "remove") return { ...model, items: others };
  if (kind === "move") return { ...model, items: [...others, { ...item, file }] };
  const converted = { service: "entry", entry: "service", rule: "rule" } as const;
  const next = kind === "convert" ? { ...item, form: converted[item.form] } : { ...item, value };
  return { ...model, items: model.items.map((one) => one === item ? next : one) };
}

/** Returns the items that the configuration declares. */
export function declared({ items, include }: Model): readonly Item[] {
  return items.filter(({ file }) => file === MAIN || include === "folder");
}

/** Returns the text of a file, with a final newline. */
export function textOf(model: Model, file: string): string {
  const items = model.items.filter((item) => item.file === file);
  const services = items.filter(({ form }) => form === "service").map(serviceText);
  const manifests = items.filter(({ form }) => form !== "service").map(manifestText);
  const include = { folder: "include: [s/]\n", empty: "include: []\n", absent: "" }[model.include];
  const settings = file === MAIN ? `instance: edge\n${include}` : "";
  const empty = model.explicit.includes(file) ? "services: []\n" : "";
  const list = services.length > 0 ? `services:\n${services.join("")}` : empty;
  const documents = [settings + list, ...manifests].filter((text) => text !== "");
  // An empty file is not valid, so the operator leaves the last manifest as a comment.
  return documents.length > 0 ? documents.join("---\n") : "# apiVersion: networking.istio.io/v1\n";
}

function serviceText({ name, value }: Item): string {
  return `  - name: ${name}\n    hosts: [${name}.example.org]\n    ports: [80/HTTP]\n` +
    `    endpoints:\n      - 192.0.2.${value}\n`;
}

function manifestText({ form, name, value }: Item): string {
  const head = (kind: string) =>
    `apiVersion: networking.istio.io/v1\nkind: ${kind}\nmetadata: { name: ${name} }\nspec:\n`;
  if (form === "rule") {
    return `${head("DestinationRule")}  host: ${name}.example.org\n  trafficPolicy:\n` +
      `    connectionPool:\n      tcp:\n        maxConnections: ${value}\n`;
  }
  return `${head("ServiceEntry")}  hosts: [${name}.example.org]\n  resolution: STATIC\n` +
    "  ports: [{ number: 80, name: http, protocol: HTTP }]\n" +
    `  endpoints:\n    - address: 192.0.2.${value}\n`;
}
