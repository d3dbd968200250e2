/**
 * A confined source may not use every field of an Istio object. This file walks a decoded spec, and
 * visits the values that `table.ts` restricts.
 */
import protobuf from "protobufjs/light.js";
import { messageType } from "../../../base/wire/descriptor_root.ts";
import { FIELD_TABLE, TABLE_PACKAGE } from "./table.ts";
import { type FieldVerdict, needsGrant } from "./verdicts.ts";

export type Message = Readonly<Record<string, unknown>>;

export interface FieldValue {
  /** As in a grant: the kind and the names of the fields, without indexes and map keys. */
  readonly field: string;
  readonly value: unknown;
  /** Set for the value of a map. */
  readonly key: string | undefined;
  /** The message that has the field. */
  readonly parent: Message;
}

interface FieldNode {
  readonly name: string;
  readonly path: string;
  readonly shape: "single" | "list" | "map";
  readonly verdict: FieldVerdict;
  readonly children: readonly FieldNode[];
  /** Whether any value in it can be refused. The walk skips the rest, such as endpoints. */
  readonly isChecked: boolean;
}

const UNLISTED = needsGrant("is not among the fields that a confined source may set");

const trees = new Map<string, readonly FieldNode[]>();

function treeOf(kind: string): readonly FieldNode[] {
  if (!trees.has(kind)) trees.set(kind, nodesOf(messageType(TABLE_PACKAGE + kind)!, kind));
  return trees.get(kind)!;
}

function nodesOf(type: protobuf.Type, parentPath: string): FieldNode[] {
  const typeName = type.fullName.slice(1).replace(TABLE_PACKAGE, "");
  // Durations and wrappers are single values in Istio's JSON.
  if (typeName.startsWith("google.protobuf.")) return [];
  return type.fieldsArray.map(({ name, map, repeated, resolvedType }) => {
    const path = `${parentPath}.${name}`;
    const verdict = FIELD_TABLE[typeName]?.[name] ?? UNLISTED;
    const isNested = resolvedType instanceof protobuf.Type && verdict !== UNLISTED;
    const children = isNested ? nodesOf(resolvedType, path) : [];
    const isChecked = verdict.is === "limited" || verdict.is === "reference" ||
      children.some((child) => child.isChecked);
    const shape = map ? "map" : repeated ? "list" : "single";
    return { name, path, shape, verdict, children, isChecked };
  });
}

/** Returns every path of a kind that a grant can name. */
export function fieldPathsOf(kind: string): string[] {
  const pathsOf = ({ path, children }: FieldNode): string[] => [path, ...children.flatMap(pathsOf)];
  return treeOf(kind).flatMap(pathsOf);
}

type Visitor = (verdict: FieldVerdict, found: FieldValue) => void;

/** Visits at least each value that is set, and that is limited or a reference. */
export function walkSpec(kind: string, spec: object, visit: Visitor): void {
  walk(treeOf(kind), spec as Message, visit);
}

function walk(nodes: readonly FieldNode[], parent: Message, visit: Visitor): void {
  for (const node of nodes) {
    const content = node.isChecked && parent[node.name];
    if (!content) continue;
    if (node.shape === "single") {
      enter(node, parent, content, visit);
    } else if (node.shape === "list") {
      for (const item of content as unknown[]) enter(node, parent, item, visit);
    } else {
      for (const [key, value] of Object.entries(content)) enter(node, parent, value, visit, key);
    }
  }
}

function enter(
  node: FieldNode,
  parent: Message,
  value: unknown,
  visit: Visitor,
  key?: string,
): void {
  if (node.verdict.is !== "allowed") visit(node.verdict, { field: node.path, value, key, parent });
  walk(node.children, value as Message, visit);
}

/** Follows a path that has indexes and map keys. */
export function valueAt(
  kind: string,
  spec: object,
  path: readonly (string | number)[],
): FieldValue {
  let found: FieldValue = { field: kind, value: spec, key: undefined, parent: {} };
  let nodes = treeOf(kind);
  const steps = [...path];
  while (steps.length > 0) {
    const name = steps.shift();
    const node = nodes.find((one) => one.name === name);
    if (node === undefined) break;
    const parent = (found.value ?? {}) as Message;
    const content = parent[node.name] as Message | undefined;
    const item = node.shape === "single" ? undefined : steps.shift();
    const value = item === undefined ? content : content?.[item];
    found = { field: node.path, value, key: typeof item === "string" ? item : undefined, parent };
    nodes = node.children;
  }
  return found;
}
