import type { Settings } from "./settings.ts";

/** Whether every mesh that the sinks lead to reaches the endpoints through a tunnel. */
export function hasOnlyTunnels({ sinks }: Pick<Settings, "sinks">): boolean {
  return sinks.length > 0 && sinks.every(({ tunnel }) => tunnel !== undefined);
}
