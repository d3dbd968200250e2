/** Reads the fields of a service that the pages and the commands show. */
import { renderResource } from "../../core/convert/render.ts";
import type { Resource } from "../../base/model/resource.ts";

type Labels = Readonly<Record<string, string>>;

/** The fields of a WorkloadEntry, in Istio's JSON. */
export interface EndpointSpec {
  readonly address?: string;
  readonly ports?: Readonly<Record<string, number>>;
  readonly labels?: Labels;
  readonly locality?: string;
  readonly weight?: number;
}

/** The fields of a ServiceEntry, in Istio's JSON. */
export interface ServiceSpec {
  readonly hosts?: readonly string[];
  readonly addresses?: readonly string[];
  readonly ports?: readonly {
    name?: string;
    number?: number;
    protocol?: string;
    targetPort?: number;
  }[];
  readonly location?: string;
  readonly resolution?: string;
  readonly endpoints?: readonly EndpointSpec[];
  readonly workloadSelector?: { readonly labels?: Labels };
  readonly exportTo?: readonly string[];
  readonly subjectAltNames?: readonly string[];
}

/** Returns undefined for an object that cannot be decoded, such as one from a newer release. */
export function specOf<Spec = ServiceSpec>(resource: Resource): Spec | undefined {
  try {
    return renderResource(resource).spec as Spec;
  } catch {
    return undefined;
  }
}

export function portsOf({ ports = [] }: ServiceSpec): string[] {
  return ports.map(({ number, targetPort, protocol }) =>
    `${number}${targetPort ? `:${targetPort}` : ""}${protocol ? `/${protocol}` : ""}`
  );
}
