/**
 * Runs Pinnace with Istio manifests in addition to its configuration.
 *
 * @module
 */
import { dump } from "js-yaml";
import { Pinnace, type ServiceConfig } from "./pinnace.ts";

/** An Istio object in abbreviated form. */
export interface Manifest {
  /** Defaults to networking.istio.io/v1. */
  readonly apiVersion?: string;
  readonly kind: string;
  /** `namespace/name`. */
  readonly name: string;
  readonly spec: Readonly<Record<string, unknown>>;
}

/** Starts Pinnace with the given services and manifests. */
export async function withManifests(
  services: readonly ServiceConfig[],
  manifests: readonly Manifest[],
  more: Readonly<Record<string, unknown>> = {},
): Promise<Pinnace> {
  const quick = { push: { quiet: "10ms" } };
  const pinnace = await Pinnace.prepare({ services, include: ["istio.yaml"], ...quick, ...more });
  try {
    await writeManifests(pinnace, manifests);
    await pinnace.run();
    return pinnace;
  } catch (error) {
    await pinnace[Symbol.asyncDispose]();
    throw error;
  }
}

/** Replaces the manifest file atomically. */
export async function writeManifests(
  { folder }: Pinnace,
  manifests: readonly Manifest[],
): Promise<void> {
  const documents = manifests.map(({ apiVersion = "networking.istio.io/v1", kind, name, spec }) => {
    const [namespace, short] = name.split("/");
    return dump({
      apiVersion,
      kind,
      metadata: { namespace, name: short },
      spec,
    });
  });
  await Deno.writeTextFile(`${folder}/istio.yaml.new`, documents.join("---\n"));
  await Deno.rename(`${folder}/istio.yaml.new`, `${folder}/istio.yaml`);
}
