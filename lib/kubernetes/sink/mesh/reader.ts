/** Reads Istio's mesh-wide settings from a cluster, as far as the account's permissions allow. */
import { loadAll, YAMLException } from "js-yaml";
import * as z from "zod";
import { errorMessage } from "../../../base/util/error_message.ts";
import { forEachConcurrently } from "../../../base/util/semaphore.ts";
import { namespaceOf, REVISION_LABEL } from "../../../base/model/resource.ts";
import type { StringMap } from "../../../base/wire/messages.ts";
import { MAX_IN_FLIGHT } from "../../api/client.ts";
import { hasStatus } from "../../api/errors.ts";
import {
  type Mesh,
  meshConfig,
  type MeshRule,
  type Revision,
  ruleSpec,
  stringMap,
} from "./settings.ts";

/** Returns the JSON at a path of the API server. */
export type Get = (path: string) => Promise<unknown>;

/** Returns the DestinationRules of a namespace that matter, or undefined to have all listed. */
export type KnownRules = (namespace: string) => Promise<readonly unknown[]> | undefined;

const ISTIO_NAMESPACE = "istio-system";

/** The version that every supported Istio serves. */
const NETWORKING = "/apis/networking.istio.io/v1beta1";

const metadata = z.object({ namespace: z.string(), name: z.string() });
const configMap = z.object({ metadata, data: stringMap.default({}) });
const labelled = z.object({ metadata: z.object({ labels: stringMap.default({}) }) });
const rule = z.object({ metadata, spec: ruleSpec.prefault({}) });
const meshNetworks = z.object({ networks: z.record(z.string(), z.unknown()).nullish() });
const variable = z.object({ name: z.string(), value: z.string().default("") });
const podSpec = z.object({ containers: z.array(z.object({ env: z.array(variable).default([]) })) });
const deployment = z.object({
  metadata,
  spec: z.object({ replicas: z.int().default(1), template: z.object({ spec: podSpec }) }),
  status: z.object({ availableReplicas: z.int().default(0) }).prefault({}),
});

type ConfigMap = z.output<typeof configMap>;

export class MeshReader {
  /** What could not be read, each with the reason. */
  readonly unread = new Set<string>();
  readonly #get: Get;
  readonly #knownRules: KnownRules | undefined;

  constructor(get: Get, knownRules?: KnownRules) {
    this.#get = get;
    this.#knownRules = knownRules;
  }

  /** `namespaces` are those of the services. A failed request only adds to {@link unread}. */
  async read(namespaces: readonly string[]): Promise<Mesh> {
    const maps = await this.#configMaps();
    const homes = new Set(maps.map(({ metadata }) => metadata.namespace));
    if (homes.size === 0) homes.add(ISTIO_NAMESPACE);
    const { environments, istiodPods } = await this.#deployments(homes);
    const shared = await this.#sharedMaps(maps, environments);
    const revisions = this.#revisions([...maps, ...shared], environments);
    const roots = new Set(revisions.flatMap(({ config }) => config.rootNamespace || []));
    const rootNamespaces = [...roots.size > 0 ? roots : homes];
    const namespaceLabels = new Map<string, StringMap>();
    const rules: MeshRule[] = [];
    const all = new Set([...homes, ...rootNamespaces, ...namespaces]);
    await forEachConcurrently(all, MAX_IN_FLIGHT, async (name) => {
      const path = `namespaces/${encodeURIComponent(name)}`;
      const found = await this.#object("namespaces", `/api/v1/${path}`, labelled);
      if (found !== undefined) namespaceLabels.set(name, found.metadata.labels);
      for (const one of await this.#rules(name)) rules.push({ ...one.metadata, ...one.spec });
    });
    return { revisions, rootNamespaces, environments, istiodPods, namespaceLabels, rules };
  }

  async #rules(namespace: string): Promise<z.output<typeof rule>[]> {
    const what = "DestinationRules";
    const known = this.#knownRules?.(namespace);
    if (known !== undefined) return await this.#parsed(what, known, z.array(rule)) ?? [];
    const path = `${NETWORKING}/namespaces/${encodeURIComponent(namespace)}/destinationrules`;
    return await this.#list(what, path, rule);
  }

  /** Prefers Istio's usual namespace, where an account may have only `get`. */
  async #configMaps(): Promise<ConfigMap[]> {
    const what = "Istio's ConfigMap";
    const usual = `/api/v1/namespaces/${ISTIO_NAMESPACE}/configmaps`;
    const searches = [
      () => this.#list(what, usual, configMap),
      async () => [await this.#object(what, `${usual}/istio`, configMap) ?? []].flat(),
      () => this.#list(what, `/api/v1/configmaps?labelSelector=${REVISION_LABEL}`, configMap),
    ];
    for (const search of searches) {
      const found = (await search()).filter(({ data }) => data.mesh !== undefined);
      if (found.length === 0) continue;
      this.unread.clear();
      return found;
    }
    if (this.unread.size === 0) this.unread.add(`${what} (not found)`);
    return [];
  }

  async #deployments(
    namespaces: Iterable<string>,
  ): Promise<Pick<Mesh, "environments" | "istiodPods">> {
    const environments = new Map<string, StringMap>();
    const istiodPods = new Map<string, { wanted: number; available: number }>();
    for (const namespace of namespaces) {
      const path = `/apis/apps/v1/namespaces/${namespace}/deployments`;
      const deployments = await this.#list("istiod's Deployment", path, deployment);
      for (const { metadata, spec, status } of deployments) {
        if (!metadata.name.startsWith("istiod")) continue;
        const variables = spec.template.spec.containers.flatMap(({ env }) => env)
          .map(({ name, value }) => [name, value]);
        const name = `${namespace}/${metadata.name}`;
        environments.set(name, Object.fromEntries(variables));
        istiodPods.set(name, { wanted: spec.replicas, available: status.availableReplicas });
      }
    }
    return { environments, istiodPods };
  }

  /** Returns the ConfigMaps that SHARED_MESH_CONFIG names and `known` lacks. They need no label. */
  async #sharedMaps(
    known: readonly ConfigMap[],
    environments: Mesh["environments"],
  ): Promise<ConfigMap[]> {
    const maps: ConfigMap[] = [];
    for (const [deployment, { SHARED_MESH_CONFIG: name }] of environments) {
      const namespace = namespaceOf(deployment);
      if (!name || findMap([...known, ...maps], namespace, name) !== undefined) continue;
      const path = `/api/v1/namespaces/${namespace}/configmaps/${encodeURIComponent(name)}`;
      const found = await this.#object(`the ConfigMap ${namespace}/${name}`, path, configMap);
      if (found !== undefined) maps.push(found);
    }
    return maps;
  }

  /** A revision's own settings override those of the ConfigMap that SHARED_MESH_CONFIG names. */
  #revisions(maps: readonly ConfigMap[], environments: Mesh["environments"]): Revision[] {
    const sharedNames = new Set(environments.values().map((one) => one.SHARED_MESH_CONFIG));
    return maps.flatMap((map) => {
      const { namespace, name } = map.metadata;
      if (!/^istio(?:-|$)/.test(name) || sharedNames.has(name)) return [];
      const environment = environments.get(`${namespace}/${name.replace("istio", "istiod")}`);
      const base = findMap(maps, namespace, environment?.SHARED_MESH_CONFIG);
      const shared = base && this.#yaml(base, "mesh", meshConfig);
      const own = this.#yaml(map, "mesh", meshConfig);
      if (own === undefined) return [];
      const networks = this.#yaml(map, "meshNetworks", meshNetworks)?.networks ?? {};
      return {
        name: `${namespace}/${name}`,
        config: { ...shared, ...own },
        proxyMetadata: {
          ...shared?.defaultConfig?.proxyMetadata,
          ...own.defaultConfig?.proxyMetadata,
        },
        hasNetworks: Object.keys(networks).length > 1,
      };
    });
  }

  #yaml<T>({ metadata, data }: ConfigMap, key: string, schema: z.ZodType<T>): T | undefined {
    try {
      return schema.parse(loadAll(data[key] ?? "")[0] ?? {});
    } catch (error) {
      this.#failed(`\`${key}\` in ${metadata.namespace}/${metadata.name}`, error);
      return undefined;
    }
  }

  async #list<T>(what: string, path: string, item: z.ZodType<T>): Promise<T[]> {
    const list = await this.#object(what, path, z.object({ items: z.array(item).nullish() }));
    return list?.items ?? [];
  }

  #object<T>(what: string, path: string, schema: z.ZodType<T>): Promise<T | undefined> {
    return this.#parsed(what, Promise.try(this.#get, path), schema);
  }

  async #parsed<T>(
    what: string,
    answer: Promise<unknown>,
    schema: z.ZodType<T>,
  ): Promise<T | undefined> {
    try {
      return schema.parse(await answer);
    } catch (error) {
      if (!hasStatus(error, 404)) this.#failed(what, error);
      return undefined;
    }
  }

  #failed(what: string, error: unknown): void {
    this.unread.add(`${what} (${reasonOf(error)})`);
  }
}

function findMap(
  maps: readonly ConfigMap[],
  namespace: string,
  name: string | undefined,
): ConfigMap | undefined {
  return maps.find(({ metadata }) => metadata.namespace === namespace && metadata.name === name);
}

function reasonOf(error: unknown): string {
  if (error instanceof z.ZodError || error instanceof YAMLException) return "malformed";
  return hasStatus(error, 403) ? "no permission" : errorMessage(error);
}
