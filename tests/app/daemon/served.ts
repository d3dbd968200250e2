import { pinnace } from "../cli/command.ts";
import type { Running } from "./running.ts";

/** Returns the ServiceEntries and DestinationRules that an instance serves, as YAML. */
export async function served({ address }: Running): Promise<string> {
  let text = "";
  for (const kind of ["ServiceEntry", "DestinationRule"]) {
    text += (await pinnace("probe", address, "--collection", kind, "--format", "yaml")).stdout;
  }
  return text.replace(/^#.*\n/gm, "");
}
