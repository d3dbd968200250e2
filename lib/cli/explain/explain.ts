/**
 * `pinnace explain`: what each kind of client gets of a service, and why.
 *
 * @module
 */
import { resolve } from "node:path";
import type { ClientKind } from "../../model/settings.ts";
import { snapshotOf } from "../config_snapshot.ts";
import { EXIT } from "../exit.ts";
import { findService, knownServices } from "./find.ts";
import { explainService } from "./service.ts";
import { explanationLines } from "./text.ts";
import { describeElsewhere, describeFindings, readConfig } from "../read_config.ts";
import { safeJson } from "../output/safe_json.ts";
import { folderOf } from "../../daemon/config/store_place.ts";
import { type Screen, visible } from "../output/terminal.ts";

/** Kinds of clients, in the order in which they are spoken of. */
const CLIENT_KINDS: readonly ClientKind[] = ["istio", "envoy", "grpc", "dubbo"];

/** Options of {@link explain}. */
export interface ExplainOptions {
  readonly config: string;
  /** `namespace/name`, a name, or a host. */
  readonly service: string;
  /** The one kind of client to speak of; absent: all. */
  readonly as?: ClientKind;
  readonly format: "text" | "json";
}

/**
 * Prints the explanation; to standard error errors of the configuration, for what they are about is not
 * served. 1 where there is no such service, or an error; else 0.
 */
export async function explain(
  { config, service: asked, as, format }: ExplainOptions,
  { out, err }: { readonly out: Screen; readonly err: Screen },
): Promise<number> {
  const read = readConfig(config);
  const errors = read.findings.filter(({ severity }) => severity === "error");
  await err.write(describeFindings(errors));
  const snapshot = snapshotOf(read);
  if (snapshot === undefined) return EXIT.failure;
  const found = findService(asked, knownServices(snapshot));
  if (typeof found === "string") {
    await err.write(`error: ${visible(found)}\n${describeElsewhere(read)}`);
    return EXIT.failure;
  }
  const explained = explainService(found, {
    read,
    snapshot,
    folder: folderOf(resolve(config)),
    kinds: as === undefined ? CLIENT_KINDS : [as],
  });
  const text = format === "json"
    ? safeJson(explained, 2)
    : explanationLines(explained, out.colours).join("\n");
  await out.write(`${text}\n`);
  await err.write(describeElsewhere(read));
  return errors.length === 0 ? EXIT.ok : EXIT.failure;
}
