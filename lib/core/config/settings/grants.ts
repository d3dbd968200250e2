/** The keys of {@link Grants}, in `receive.from` and in the record of an invited site. */
import ipaddr from "ipaddr.js";
import * as z from "zod";
import { mapping, namespacePatterns, rules } from "./fields.ts";

const host = z.string().regex(
  /^[a-z0-9*](?:[-a-z0-9.*]{0,251}[a-z0-9*])?$/,
  "must be a host in lower case, with * as a wildcard and without a port or a trailing dot",
);

export const range = z.string().refine(
  (text) => /\..*\..*\.|:/.test(text) && (ipaddr.isValid(text) || ipaddr.isValidCIDR(text)),
  "must be an IP address or a range such as 10.20.0.0/16",
);

const gateway = z.string()
  .regex(/^(?:\*|[-a-z0-9*]{1,63}\/[-a-z0-9.*]{1,253})$/, "must be NAMESPACE/NAME");

const key = z.string().regex(/^[\w./*-]{1,317}$/, "must be a key, with * as a wildcard");

const field = z.string().max(253, "must be at most 253 characters long").regex(
  /^(?:\*[\w*]*|[A-Z]\w*[.*][\w*]*)(?:\.[\w*]+)*(?<!\.)$/,
  "must be a kind and a field, such as DestinationRule.trafficPolicy.tls.credentialName, " +
    "with * as a wildcard",
);

export const namespaceSchema = z.string()
  .regex(/^[a-z0-9](?:[-a-z0-9]{0,61}[a-z0-9])?$/, "must be one namespace name, without wildcards");

const endpoint = z.string().refine(
  isEndpointPattern,
  "must be an IP address, a range such as 127.0.0.0/8, a DNS name in lower case or unix://PATH; " +
    "names and paths may have * as a wildcard",
);

function isEndpointPattern(text: string): boolean {
  if (text.startsWith("unix://")) return /^[ -~]{8,120}$/.test(text);
  const isAddress = /^\d[\d.*]*$|[:/]/.test(text);
  return (isAddress ? range : host).safeParse(text).success;
}

const count = z.int().min(1, "must be at least 1");

export const grantKeys = {
  exceptNamespaces: namespacePatterns(
    "Namespaces that are refused unless `namespaces` names them exactly.",
  ).optional(),
  confined: z.boolean().describe(
    "Allows only default host names, and no address, selector, gateway or reserved metadata " +
      "without a grant. Default: false.",
  ).meta({ default: false }).optional(),
  hosts: rules(host).describe("Hosts that sources may declare and route, besides default ones.")
    .optional(),
  addresses: rules(range).describe("Ranges from which sources may choose `addresses`.").optional(),
  gateways: rules(gateway).describe("Gateways that sources may attach routes to.").optional(),
  metadata: rules(key).describe(
    "Label and annotation keys that sources may set, besides plain ones.",
  )
    .optional(),
  fields: rules(field).describe("Fields that confined sources may set to any value.").optional(),
  callers: rules(namespaceSchema).describe(
    "Namespaces that may call tunnelled endpoints in an ambient mesh, besides the sources' own.",
  ).optional(),
  endpointRanges: rules(range).describe(
    "Ranges in which endpoints must lie, unless they are tunnelled. Default: any.",
  ).optional(),
  allowEndpoints: rules(endpoint).describe(
    "Ranges, DNS names and Unix sockets that endpoints may have in spite of `confined` and " +
      "`endpointRanges`.",
  ).optional(),
  quota: mapping({
    objects: count.describe("Objects of each source.").optional(),
    endpoints: count.describe("Endpoints of each source.").optional(),
  }).describe("Limits for each source. Default: none, unless it is confined.").optional(),
};
