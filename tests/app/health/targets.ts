/**
 * Test fixture: the targets of a service in YAML.
 *
 * @module
 */
import { assert } from "@std/assert";
import { checkedEndpoints, type CheckTarget } from "../../../lib/app/health/target.ts";
import { loadKeys } from "../../core/config/services/load_service.ts";

/** `keys` are those of the service, one per line. */
export function targetsOf(keys: string): readonly CheckTarget[] {
  const { loaded, text } = loadKeys(keys);
  assert(loaded !== undefined, text);
  return checkedEndpoints(loaded.service).map(({ target }) => target);
}
