// timing: none
/**
 * Serves manifests of every kind to an unmodified istiod, and compares what it has with Istio's own
 * parsing of the files. `SEED` selects the objects and is printed.
 */
import { assert, assertEquals } from "@std/assert";
import { dumpYaml } from "../../lib/app/cli/output/dump_yaml.ts";
import { renderResource } from "../../lib/core/convert/render.ts";
import { runRules } from "../../lib/core/convert/rules/rule.ts";
import { rulesOf } from "../../lib/core/convert/rules/kind_rules.ts";
import { kindByName } from "../../lib/base/model/kind.ts";
import {
  isKindName,
  type KindName,
  type SpecByKind,
  specCodec,
} from "../../lib/base/wire/istio.ts";
import type { Finding } from "../../lib/base/model/finding.ts";
import { interopTest } from "./lib/binaries.ts";
import { Istiod, type IstioObject } from "./lib/istiod.ts";
import { Pinnace } from "./lib/pinnace.ts";
import { DEADLINE } from "./lib/wait.ts";
import { SPARE_TIME } from "../../lib/core/safety/stages/tls_stages.ts";
import { Chance } from "./validation/chance.ts";
import { KIND_NAMES, mutations } from "./validation/kind_verdicts.ts";
import { askIstio, VALIDATION } from "./validation/program.ts";
import { restyled } from "./validation/restyled.ts";
import type { KindObject } from "./validation/samples.ts";
import { SEED } from "../seed.ts";
import { scaled } from "../scale.ts";
import { encodeResource } from "../../lib/base/wire/encode_resource.ts";
import { checkPrivateKeys } from "../../lib/core/config/services/private_keys.ts";
import { hasAllocatedAddress } from "../../lib/base/model/auto_address.ts";

/** Set `KINDS` to test only some kinds. */
const kinds = Deno.env.get("KINDS")?.split(",").filter(isKindName) ?? KIND_NAMES;

const PER_KIND = scaled(200, 20);

interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace: string;
    readonly labels: Readonly<Record<string, string>>;
    readonly annotations: Readonly<Record<string, string>>;
  };
  readonly spec: unknown;
}

/**
 * Returns `PER_KIND` valid manifests with distinct specs, in the various notations that Istio
 * accepts. Each has its own namespace, so that none conflict.
 */
function manifestsOf(kind: KindName, from: number): Manifest[] {
  const { group, versions } = kindByName(kind)!;
  const { typeName } = specCodec(kind);
  const manifests: Manifest[] = [];
  const specs = new Set<string>();
  for (const object of mutations(kind, from, 100 * PER_KIND)) {
    if (manifests.length === PER_KIND) break;
    const index = manifests.length;
    const metadata = {
      name: `${kind.toLowerCase()}-${index}`,
      namespace: `n${index}`,
      labels: { app: "orders" },
      annotations: { "example.com/note": `number ${index}` },
    };
    if (isRejected({ ...object, metadata })) continue;
    // istiod shows short host names with their namespace appended, so they would not match.
    if (hasShortHost(object.spec)) continue;
    const { spec } = renderResource(encodeResource(metadata, specCodec(kind).pack(object.spec)));
    if (kind === "DestinationRule" && lacksTlsMode(spec)) continue;
    if (kind === "ServiceEntry" && needsTlsRule(spec)) continue;
    if (kind === "RequestAuthentication" && checkPrivateKeys(spec).length > 0) continue;
    if (specs.size === specs.add(JSON.stringify(spec)).size) continue;
    manifests.push({
      apiVersion: `${group}/${versions[index % versions.length]}`,
      kind,
      metadata,
      spec: restyled(new Chance(from + index), typeName, spec),
    });
  }
  assertEquals(
    manifests.length,
    PER_KIND,
    `${kind}: too few valid, distinct mutations`,
  );
  return manifests;
}

function isRejected({ kind, metadata, spec }: KindObject): boolean {
  const subject = { metadata, spec: spec as SpecByKind[typeof kind] };
  return runRules(rulesOf(kind), subject).some(({ severity }) => severity === "error");
}

/** The loader refuses `tls` without a mode, and `render` leaves out the mode DISABLE. */
function lacksTlsMode(part: unknown): boolean {
  return typeof part === "object" && part !== null &&
    Object.entries(part).some(([key, value]) => key === "tls" ? !value.mode : lacksTlsMode(value));
}

/** The loader refuses a certificate name on a plaintext port unless a rule encrypts that port. */
function needsTlsRule({ subjectAltNames = [], ports = [] }): boolean {
  return subjectAltNames.some((name) => !name.startsWith("spiffe://")) &&
    ports.some(({ protocol = "" }) => !/^(TLS|HTTPS|UDP)$/i.test(protocol));
}

/** Whether the spec has a host name without a dot. */
function hasShortHost(part: unknown, key = ""): boolean {
  if (typeof part === "string") {
    return (key === "host" || key === "hosts") && part !== "*" && !part.includes(".");
  }
  if (Array.isArray(part)) return part.some((item) => hasShortHost(item, key));
  return typeof part === "object" && part !== null &&
    Object.entries(part).some(([name, value]) => hasShortHost(value, name));
}

/** Writes one file per kind, alternating between YAML documents, a JSON List and a YAML List. */
async function write(folder: string, manifests: ReadonlyMap<KindName, readonly Manifest[]>) {
  await Deno.mkdir(`${folder}/istio`, { recursive: true });
  for (const [index, [kind, items]] of [...manifests].entries()) {
    const list = { apiVersion: "v1", kind: "List", items };
    const text = [
      items.map((item) => dumpYaml(item)).join("---\n"),
      JSON.stringify(list),
      dumpYaml(list),
    ][index % 3]!;
    const name = `${kind.toLowerCase()}.${index % 3 === 1 ? "json" : "yaml"}`;
    await Deno.writeTextFile(`${folder}/istio/.${name}`, text);
    await Deno.rename(`${folder}/istio/.${name}`, `${folder}/istio/${name}`);
  }
}

async function assertNoErrors(pinnace: Pinnace): Promise<void> {
  const { findings } = await pinnace.status();
  const errors = (findings as Finding[]).filter(({ severity }) => severity === "error");
  assertEquals(errors.slice(0, 5), [], "the manifests have no errors");
}

/**
 * Waits until istiod has exactly these objects, then compares them with the files using Istio's
 * code.
 */
async function holds(istiod: Istiod, manifests: readonly Manifest[]): Promise<void> {
  const held = await istiod.process.expect(
    "istiod has the expected number of objects",
    async () => {
      const objects = await istiod.allObjects();
      assertEquals(objects.length, manifests.length);
      return objects;
    },
    // The TLS rule of a removed host stays for that time.
    { deadline: SPARE_TIME + DEADLINE, every: 1000 },
  );
  const byName = new Map(held.map((object) => [nameOf(object), object]));
  const questions = manifests.map((manifest) => {
    const object = byName.get(nameOf(manifest));
    assert(object !== undefined, `${nameOf(manifest)} is missing`);
    undoAdaptation(object, manifest);
    dropAddedAddress(object, manifest);
    const { labels = {}, annotations = {} } = object.metadata;
    assertEquals(
      { labels, annotations },
      { labels: manifest.metadata.labels, annotations: manifest.metadata.annotations },
    );
    return { kind: manifest.kind, written: manifest.spec, held: object.spec };
  });
  const unlike = (await askIstio(questions)).flatMap((verdict, index) =>
    verdict.unlike === "" ? [] : [`${nameOf(manifests[index]!)}: ${verdict.unlike}`]
  );
  assertEquals(unlike.slice(0, 5), [], `${unlike.length} differ`);
}

/** Requires the changes for Istio 1.29 where they belong, and undoes them only there. */
function undoAdaptation({ kind, metadata, spec }: IstioObject, manifest: Manifest): void {
  if (kind !== "ServiceEntry" || spec.resolution !== "STATIC" || spec.workloadSelector) return;
  const remove = (key: string, labels: Record<string, string> = {}) => {
    assertEquals(labels[key], "true", `${key} of ${metadata.name}`);
    delete labels[key];
  };
  const endpoints = (spec.endpoints ?? []) as {
    address?: string;
    labels?: Record<string, string>;
  }[];
  const changedPorts = endpoints.length === 0 ? spec.ports ?? [] : [];
  for (const [at, port] of changedPorts.entries()) {
    const written = manifest.spec.ports[at].targetPort ?? manifest.spec.ports[at].target_port;
    assertEquals(port.targetPort, Number(written) ? undefined : port.number, metadata.name);
    port.targetPort = written;
  }
  for (const [, ...repeats] of Map.groupBy(endpoints, ({ address }) => address).values()) {
    for (const { labels } of repeats) remove("pinnace-repeated-address", labels);
  }
}

function dropAddedAddress({ kind, metadata, spec }: IstioObject, manifest: Manifest): void {
  if (kind !== "ServiceEntry" || !spec.addresses || manifest.spec.addresses?.length > 0) return;
  assert(hasAllocatedAddress({ ...spec, namespace: metadata.namespace }), metadata.name);
  delete spec.addresses;
}

function nameOf({ kind, metadata }: Manifest | IstioObject): string {
  return `${kind} ${metadata.namespace}/${metadata.name}`;
}

interopTest(
  `istiod: objects of every kind match Istio's parsing of the manifests (SEED=${SEED})`,
  ["istiod", VALIDATION],
  async () => {
    // Regenerated ServiceEntries lose their endpoints at random, which the guard would hold.
    const config = { services: [], include: ["istio/"], push: { guard: 1 } };
    await using pinnace = await Pinnace.prepare(config);
    const first = new Map(kinds.map((kind) => [kind, manifestsOf(kind, SEED)]));
    await write(pinnace.folder, first);
    await pinnace.run();
    await assertNoErrors(pinnace);
    await using istiod = await Istiod.start(pinnace.address);
    await holds(istiod, [...first.values()].flat());

    // Delete a quarter of each kind and change the rest.
    const second = new Map(
      kinds.map((kind) => [kind, manifestsOf(kind, SEED + 1).slice(0, 0.75 * PER_KIND)]),
    );
    await write(pinnace.folder, second);
    try {
      await holds(istiod, [...second.values()].flat());
    } catch (cause) {
      await assertNoErrors(pinnace);
      throw cause;
    }
  },
);
