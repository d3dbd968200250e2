/**
 * Test fixture: loads one service with the real converter.
 *
 * @module
 */
import { assert } from "@std/assert";
import { readServices } from "../../../../lib/core/config/services/services.ts";
import { parse } from "../../../../lib/core/config/yaml/parse.ts";
import { istioConverter } from "../../../../lib/app/daemon/config/converter.ts";

const DEFAULTS = { namespace: "default", domain: "svc.cluster.local", exportTo: ["*"] };
const converter = istioConverter();

const ENVIRONMENT: Readonly<Record<string, string>> = {
  IP: "10.0.0.9",
  IP_WITH_CR: "10.0.0.9\r",
  IPV6: "2001:db8::1",
  PORT: "8080",
  HOST_PORT: "db.example.com:5432",
  EMPTY: "",
  URL: "postgres://admin:se/cret@db.example.com:5432/shop",
};

/** Returns `keys` (YAML, one key per line), with a name and a port unless it has them. */
export function serviceText(keys: string): string {
  return `${/^name:/m.test(keys) ? "" : "name: a\n"}${
    /^ports?:/m.test(keys) ? "" : "ports: [80/HTTP]\n"
  }${keys}`;
}

/** Loads the service of {@link serviceText}. `loaded` is undefined if it is refused. */
export function loadKeys(keys: string) {
  const parsed = parse(serviceText(keys));
  assert(parsed.ok, keys);
  const { services, problems } = readServices([parsed.documents.get(0)], {
    file: "c.yaml",
    defaults: DEFAULTS,
    converter,
    environment: (name) => ENVIRONMENT[name],
    known: new Map(),
  });
  const found = problems.map(({ problem }) => problem);
  return {
    loaded: services?.[0],
    problems: found,
    /** `severity rule path` of each problem. */
    places: found.map(({ severity, rule, path }) => `${severity} ${rule} ${path?.join(".")}`),
    text: found.map(({ message, hint }) => `${message}; ${hint ?? ""}`).join("\n"),
  };
}
