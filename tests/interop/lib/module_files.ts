/**
 * Copies data files out of the Go modules that the peers depend on.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { step } from "./installs.ts";
import type { Peer } from "./peers.ts";

/** A file of a Go dependency. `binary` is the name of its copy in `bin/`. */
export interface ModuleFile extends Peer {
  /** The directory of the Go module that pins the dependency. */
  readonly module: string;
  readonly dependency: string;
  /** The path of the file in the dependency. */
  readonly path: string;
}

export const ISTIO_CRDS: ModuleFile = {
  binary: "istio-crds.yaml",
  what: "Istio's CRDs, in istiod's version",
  module: "peers/istiod",
  dependency: "istio.io/api",
  path: "kubernetes/customresourcedefinitions.gen.yaml",
};

/** The CRDs that a waypoint needs. */
export const GATEWAY_CRDS: readonly ModuleFile[] = ["gatewayclasses", "gateways"].map((plural) => ({
  binary: `${plural}-crd.yaml`,
  what: "a CRD of the Gateway API, in istiod's version",
  module: "peers/istiod",
  dependency: "sigs.k8s.io/gateway-api",
  path: `config/crd/standard/gateway.networking.k8s.io_${plural}.yaml`,
}));

/** Downloads the pinned dependency and copies the file. Throws with Go's output on failure. */
export async function copyModuleFile(file: ModuleFile, path: string): Promise<void> {
  const module = fileURLToPath(new URL(`../${file.module}/`, import.meta.url));
  const { Dir } = JSON.parse(
    await step(module, "go", ["mod", "download", "-json", file.dependency]),
  );
  // A copy would inherit the read-only mode of the module cache.
  await Deno.writeFile(path, await Deno.readFile(`${Dir}/${file.path}`));
}
