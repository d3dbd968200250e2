/**
 * Collects the exact bytes that Pinnace serves to a transcript's client, so that another server can
 * serve them too.
 *
 * @module
 */
import { XDS_TYPES } from "../../../lib/base/model/xds_type.ts";
import type { Pinnace } from "../lib/pinnace.ts";
import { RawClient, type WireResponse, type World } from "./control_planes.ts";
import type { Ask, Transcript } from "./transcript.ts";

/** Returns all currently served resources that the transcript requests. */
export async function gather(pinnace: Pinnace, transcript: Transcript): Promise<World> {
  await using client = new RawClient(pinnace.address);
  const types: Record<string, World["types"][string]> = {};
  const asks = transcript.steps.filter((step) => step.do === "ask");
  const byType = Map.groupBy(asks, ({ type }) => type);
  for (const [typeUrl, asks] of byType) {
    const { version, resources } = await answer(client, transcript, typeUrl, namesOf(asks));
    types[typeUrl] = { version, resources };
  }
  return { types };
}

/** Returns all requested names, or an empty list for a wildcard subscription. */
function namesOf(asks: readonly Ask[]): readonly string[] {
  const [first] = asks;
  const names = asks.flatMap(({ names, subscribe }) => [...names ?? [], ...subscribe ?? []]);
  const all = (first!.names ?? first!.subscribe) === undefined || names.includes("*");
  return all ? [] : [...new Set(names)].sort();
}

/** Requests one type. xDS types use the unary Fetch method, which always responds. */
async function answer(
  client: RawClient,
  { node }: Transcript,
  typeUrl: string,
  resourceNames: readonly string[],
): Promise<WireResponse> {
  const type = XDS_TYPES.find((type) => type.typeUrl === typeUrl);
  const request = { node, typeUrl, resourceNames };
  if (type !== undefined) {
    return await client.fetch(`/${type.service}/Fetch${type.method}`, request);
  }
  const stream = await client.open("sotw");
  await client.send(request);
  return await client.process.expect(`a ${typeUrl} response`, () => client.responses(stream)[0]);
}
