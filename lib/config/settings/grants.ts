/** The keys of {@link Grants}, in `receive.from` and in the record of an invited site. */
import ipaddr from "ipaddr.js";
import * as z from "zod";
import { mapping, namespacePatterns, rules } from "./fields.ts";

const host = z.string().regex(
  /^[a-z0-9*](?:[-a-z0-9.*]{0,251}[a-z0-9*])?$/,
  "must be a host in lower case, with * as a wildcard and without a port or a trailing dot",
);

const range = z.string().refine(
  (text) => /\..*\..*\.|:/.test(text) && (ipaddr.isValid(text) || ipaddr.isValidCIDR(text)),
  "must be an IP address or a range such as 10.20.0.0/16",
);

const gateway = z.string()
  .regex(/^(?:\*|[-a-z0-9*]{1,63}\/[-a-z0-9.*]{1,253})$/, "must be NAMESPACE/NAME");

const key = z.string().regex(/^[\w./*-]{1,317}$/, "must be a key, with * as a wildcard");

const count = z.int().min(1, "must be at least 1");

export const grantKeys = {
  exceptNamespaces: namespacePatterns(
    "Namespaces that are refused unless `namespaces` names them exactly.",
  ).optional(),
  confined: z.boolean().describe(
    "Allows only default host names, and no address, selector, gateway or reserved metadata " +
      "without a grant. Default: false.",
  ).optional(),
  hosts: rules(host).describe("Hosts that sources may declare and route, besides default ones.")
    .optional(),
  addresses: rules(range).describe("Ranges from which sources may choose `addresses`.").optional(),
  gateways: rules(gateway).describe("Gateways that sources may attach routes to.").optional(),
  metadata: rules(key).describe(
    "Label and annotation keys that sources may set, besides plain ones.",
  )
    .optional(),
  quota: mapping({
    objects: count.describe("Objects of each source.").optional(),
    endpoints: count.describe("Endpoints of each source.").optional(),
  }).describe("Limits for each source. Default: none, unless it is confined.").optional(),
};
