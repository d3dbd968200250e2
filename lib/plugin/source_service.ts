/** Checks the shape of a source's services, which may be parsed JSON, and applies defaults. */
import * as z from "zod";
import type { MalformedService } from "../ingest/received.ts";
import { LOCATIONS, RESOLUTIONS, type Service } from "../model/service.ts";

const strings = z.array(z.string()).readonly();
const labels = z.record(z.string(), z.string()).readonly().default({});

const port = z.strictObject({
  name: z.string(),
  number: z.int(),
  protocol: z.string(),
  targetPort: z.int().exactOptional(),
});

const endpoint = z.strictObject({
  address: z.string(),
  ports: z.record(z.string(), z.int()).readonly().default({}),
  labels,
  network: z.string().default(""),
  locality: z.string().default(""),
  weight: z.uint32().min(1).exactOptional(),
  serviceAccount: z.string().default(""),
  drain: z.literal(true).exactOptional(),
});

const service = z.strictObject({
  name: z.string(),
  namespace: z.string(),
  hosts: strings,
  ports: z.array(port).readonly(),
  resolution: z.enum(RESOLUTIONS),
  addresses: strings.default([]),
  location: z.enum(LOCATIONS).default("MESH_EXTERNAL"),
  endpoints: z.array(endpoint).readonly().default([]),
  exportTo: strings.default(["*"]),
  subjectAltNames: strings.default([]),
  labels,
  annotations: labels,
});

const identity = z.object({ namespace: z.string(), name: z.string() });

/** A service of a source. Only its ServiceEntry is kept, so it has no traffic rules or aliases. */
export type SourceService = Readonly<z.input<typeof service>>;

export function normaliseServices(inputs: readonly unknown[]): (Service | MalformedService)[] {
  if (!Array.isArray(inputs)) throw new TypeError("`replace` takes an array of services");
  return inputs.map((input, index) => {
    const { data, error } = service.safeParse(input);
    if (data) return { ...data, aliases: [] };
    const { data: id } = identity.safeParse(input);
    const { path, message } = error.issues[0]!;
    return {
      label: id ? `${id.namespace}/${id.name}` : `services[${index}]`,
      problem: path.length === 0 ? message : `${z.core.toDotPath(path)}: ${message}`,
    };
  });
}
