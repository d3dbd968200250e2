/**
 * The schema of `listen`: where sinks and clients connect.
 *
 * @module
 */
import * as z from "zod";
import { DEFAULTS } from "./defaults.ts";
import { bearerKeys, listenAllow } from "./schema_access.ts";
import { mapping } from "./fields.ts";
import { address, path } from "./schema_shared.ts";

/** What a server shows and whom it trusts. */
export const serverTls = z.union([
  path("Folder with tls.crt, tls.key and, for client certificates, ca.crt."),
  mapping({
    cert: path("Certificate, with those above it, as PEM."),
    key: path("Its private key, as PEM."),
    ca: path("Whose client certificates count, as PEM. Default: none is asked for.").optional(),
  }),
]).describe("TLS: a folder, or each file by its own path. Default: plaintext.");

/** Items of `listen`. */
export const listenSchema = z.array(z.union([
  address("Address of a listener."),
  mapping({
    address: address("Address of a listener."),
    tls: serverTls.optional(),
    ...bearerKeys,
    allow: listenAllow.optional(),
    insecure: z.boolean().meta({
      description: "Whether plaintext that leaves this machine is meant.",
      default: false,
    }).optional(),
  }),
])).meta({ description: "Where sinks and clients connect.", default: DEFAULTS.listen });
