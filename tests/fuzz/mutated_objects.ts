/**
 * Istio objects of every kind with one or more fields mutated.
 *
 * @module
 */
import { specCodec } from "../../lib/base/wire/istio.ts";
import type { Chance } from "../interop/validation/chance.ts";
import { KIND_NAMES, sampleObjects } from "../interop/validation/kind_verdicts.ts";
import { Mutator } from "../interop/validation/mutation.ts";
import type { KindObject } from "../interop/validation/samples.ts";

/** The seed objects and the mutator of each kind. */
const BY_KIND = KIND_NAMES.map((kind) => {
  const objects = sampleObjects(kind);
  const mutator = new Mutator();
  for (const { spec } of objects) mutator.learn(specCodec(kind).typeName, spec);
  return { mutator, objects };
}).filter(({ objects }) => objects.length > 0);

/** The seed objects of every kind. Some are invalid. */
export const OBJECTS: readonly KindObject[] = BY_KIND.flatMap(({ objects }) => objects);

/** Returns a random object before and after mutation. It has the kind of `like`, if given. */
export function objectOf(
  chance: Chance,
  like?: KindObject,
): { readonly before: KindObject; readonly changed: KindObject } {
  const { mutator, objects } = like === undefined
    ? chance.of(BY_KIND)
    : BY_KIND.find((one) => one.objects.some(({ kind }) => kind === like.kind))!;
  const before = chance.of(objects);
  const { typeName } = specCodec(before.kind);
  return { before, changed: { ...before, spec: mutator.mutate(chance, typeName, before.spec) } };
}
