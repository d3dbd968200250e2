/** Validates, normalises, converts and encodes one file's services, reusing unchanged ones. */
import { Buffer } from "node:buffer";
import type { GeneratedResource } from "../../model/conversion.ts";
import type { Finding } from "../../model/finding.ts";
import type { Resource } from "../../model/resource.ts";
import type { Service, ServiceRecord } from "../../model/service.ts";
import type { DefaultSettings } from "../../model/settings.ts";
import { contentHash } from "../../wire/hash.ts";
import { check } from "../check.ts";
import type { Converter } from "../converter.ts";
import { normaliseService } from "./normalise.ts";
import { type ItemProblem, MAX_INVALID, type Problem, tooManyErrors } from "../problem.ts";
import { serviceSchema } from "./schema.ts";
import { ListItem } from "../yaml/service_list.ts";
import { sourceKey } from "../yaml/source_key.ts";

/** A valid service, ready to publish. */
export interface LoadedService {
  /** `namespace/name`. */
  readonly name: string;
  /** The name of its file. */
  readonly file: string;
  readonly service: Service;
  /** The {@link ServiceRecord} as a JSON resource. */
  readonly record: Resource;
  /** The generated ServiceEntry and traffic rules. */
  readonly resources: readonly GeneratedResource[];
  /** Their paths are relative to the service. */
  readonly warnings: readonly (Problem | Finding)[];
}

export interface ServicesContext {
  /** The file name, as in {@link ServiceRecord}. */
  readonly file: string;
  readonly defaults: DefaultSettings;
  readonly converter: Converter;
  /** The file's services from the previous read with the same defaults, by source key. */
  readonly known: ReadonlyMap<string, LoadedService>;
}

/** The services of a file in source order. `services` is absent if any has an error. */
export interface ReadServices {
  readonly services?: readonly LoadedService[];
  readonly problems: readonly ItemProblem[];
  /** Every valid service, by source key. */
  readonly known: ReadonlyMap<string, LoadedService>;
}

/** Validates and converts a list of services. */
export function readServices(list: readonly unknown[], context: ServicesContext): ReadServices {
  const services: LoadedService[] = [];
  const problems: ItemProblem[] = [];
  const known = new Map<string, LoadedService>();
  let invalid = 0;
  for (const [index, raw] of list.entries()) {
    if (invalid >= MAX_INVALID) {
      problems.push({
        problem: tooManyErrors(list.length - index, "service"),
        prefix: ["services", index],
      });
      break;
    }
    const prefix = ["services", index];
    const source = raw instanceof ListItem ? raw.text : sourceKey(raw);
    const read = context.known.get(source) ?? readService(raw, context);
    if ("problems" in read) {
      invalid++;
      for (const found of read.problems) problems.push({ ...read.about, problem: found, prefix });
      continue;
    }
    known.set(source, read);
    services.push(read);
    for (const found of read.warnings) {
      problems.push({ problem: found, prefix, subject: read.name });
    }
  }
  return { ...(services.length === list.length ? { services } : {}), problems, known };
}

interface Rejected {
  readonly problems: readonly (Problem | Finding)[];
  readonly about: { readonly subject?: string };
}

function readService(raw: unknown, context: ServicesContext): LoadedService | Rejected {
  const checked = check(serviceSchema, raw instanceof ListItem ? raw.take() : raw);
  if (!checked.ok) return { problems: checked.problems, about: {} };
  const { service, problems } = normaliseService(checked.value, context.defaults);
  return loadService(service, context, problems);
}

/** Converts and encodes a normalised service. */
export function loadService(
  service: Service,
  context: { readonly file: string; readonly converter: Converter },
  problems: readonly Problem[] = [],
): LoadedService | Rejected {
  const name = `${service.namespace}/${service.name}`;
  const { resources, findings } = context.converter.convertService(service);
  const all = [...problems, ...findings];
  if (resources.length === 0 || all.some(({ severity }) => severity === "error")) {
    return { problems: all, about: { subject: name } };
  }
  const record = new RecordResource(name, { file: context.file, service });
  return { name, file: context.file, service: record.service, record, resources, warnings: all };
}

/** Encodes its bytes on demand. They are sent only once, so caching them would waste memory. */
class RecordResource implements Resource {
  readonly version: string;
  readonly #record: ServiceRecord;

  constructor(readonly name: string, record: ServiceRecord) {
    const json = JSON.stringify(record);
    this.version = contentHash([json]);
    // The copy uses less memory: parsed strings retain the source text, and arrays have spare
    // capacity.
    this.#record = JSON.parse(json);
  }

  get service(): Service {
    return this.#record.service;
  }

  get bytes(): Uint8Array {
    return Buffer.from(JSON.stringify(this.#record));
  }
}
