/** Builds ServiceEntries, and reads the endpoints that a kept one gets. */
import { keepEndpoints } from "../../../../lib/core/safety/resolve/kept_endpoints.ts";
import { decodeEntry } from "../../../../lib/base/wire/decode_entry.ts";
import { encodeResource } from "../../../../lib/base/wire/encode_resource.ts";
import { serviceEntryCodec } from "../../../../lib/base/wire/messages.ts";

export function entryResource(spec, name = "shop/x", annotations = {}) {
  const [namespace, short] = name.split("/");
  const metadata = { namespace, name: short, labels: {}, annotations };
  return encodeResource(metadata, serviceEntryCodec.pack(spec));
}

export function keptEndpoints(served, newest, options = {}) {
  return decodeEntry(keepEndpoints(served, newest, options)).entry.endpoints;
}

/** Returns the addresses that `served` has once an admission's grants have been applied. */
export function grantedAddresses(admission, served, newest) {
  const limits = () => admission.limitsOf(served, newest);
  return keptEndpoints(served, newest, { limits }).map(({ address }) => address);
}
