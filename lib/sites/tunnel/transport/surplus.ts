/** Bounds the tunnels of one site, at either end. */

import type { Link } from "./link.ts";

/** The tunnel for new connections, and those that only finish theirs. */
export const MAX_TUNNELS = 8;

/** Returns the tunnel whose loss ends the fewest working connections, if there are too many. */
export function surplusOf<Tunnel extends { readonly link: Link }>(
  tunnels: ReadonlySet<Tunnel>,
  current: Tunnel | undefined,
): Link | undefined {
  if (tunnels.size <= MAX_TUNNELS) return undefined;
  const cost = (link: Link): number => link.silence === undefined ? link.session.streams : -1;
  const others = [...tunnels].filter((one) => one !== current).map(({ link }) => link);
  return others.sort((a, b) => cost(a) - cost(b))[0];
}
