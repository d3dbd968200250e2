/**
 * The enrolment protocol: one line of JSON each way, on a TLS connection to the `receive` port. It
 * has an ALPN name of its own, so that a client without a certificate never reaches HTTP/2.
 */
import type { Buffer } from "node:buffer";
import type { Readable } from "node:stream";
import * as z from "zod";
import { namespaceSchema } from "../../core/config/settings/grants.ts";
import { digestSchema, sourceSchema } from "./record.ts";
import { secretSchema } from "./token.ts";
import { ENROLMENT_PHRASES } from "../../base/model/wire_phrases.ts";

export const ENROL_PROTOCOL = "pinnace-enrol/1";

/** In bytes. */
export const MAX_REQUEST = 4096;
export const MAX_ANSWER = 256 * 1024;

/** A PKCS #10 request, which shows that the edge holds the key. Its names are ignored. */
const csr = z.base64().max(2048);

export const requestSchema = z.discriminatedUnion("type", [
  z.object({ type: z.literal("cas") }),
  z.object({
    type: z.literal("join"),
    source: sourceSchema,
    csr,
    secret: secretSchema,
    /** Only repeats an earlier join, and leaves an unused invitation alone. */
    isRepeat: z.boolean(),
  }),
  z.object({
    type: z.literal("renew"),
    /** Absent if the edge has lost its certificate. The key identifies the site. */
    source: sourceSchema.optional(),
    csr,
    trusts: digestSchema,
  }),
]);

export const answerSchema = z.discriminatedUnion("type", [
  z.object({ type: z.literal("cas"), cas: z.string() }),
  z.object({
    type: z.literal("issued"),
    cas: z.string(),
    certificate: z.string(),
    namespace: namespaceSchema,
  }),
  z.object({
    type: z.enum(["refused", "unavailable"]),
    message: z.string().max(2000),
    hint: z.string().max(2000),
  }),
]);

export type Request = z.output<typeof requestSchema>;
export type CertificateRequest = Exclude<Request, { type: "cas" }>;
export type EnrolmentAnswer = z.output<typeof answerSchema>;
export type Issued = Extract<EnrolmentAnswer, { type: "issued" }>;

export const BUSY = {
  type: "unavailable",
  message: ENROLMENT_PHRASES.busy,
  hint: "try again in a minute",
} as const satisfies EnrolmentAnswer;

/** Resolves with the first line. Destroys the stream if it ever carries over `limit` bytes. */
export function readLine(stream: Readable, limit: number): Promise<string> {
  return new Promise((resolve, reject) => {
    let text = "";
    const closed = (): void => reject(new Error("the connection closed before a whole message"));
    if (stream.destroyed) closed();
    stream.on("error", reject).once("close", closed).once("end", closed);
    stream.on("data", (chunk: Buffer) => {
      text += chunk.toString("latin1");
      if (text.length > limit) {
        reject(new Error(`the message exceeds ${limit} bytes`));
        stream.destroy();
      } else if (chunk.includes("\n")) resolve(text.slice(0, text.indexOf("\n")));
    });
  });
}
