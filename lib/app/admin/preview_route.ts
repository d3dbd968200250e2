/** The route through which `pinnace check --files` asks a single receiver. It changes nothing. */
import type { Context, Hono, MiddlewareHandler } from "hono";
import { bodyLimit } from "hono/body-limit";
import * as z from "zod";
import { KINDS } from "../../base/model/kind.ts";
import { PREVIEW_PATH, type ShownObject } from "../../base/model/preview.ts";
import type { Json } from "../../base/wire/proto_json.ts";
import { FINGERPRINTS } from "../../core/config/secrets.ts";
import type { AdminSources } from "./sources.ts";

const MAX_MIB = 32;

const MAX_SITES = 10_000;

/** A site takes an object, a list and a comma for each key and push. Its name may have some too. */
const MAX_JSON_VALUES = MAX_SITES * (KINDS.length + 8);

/** Each keeps its request and a copy of the receiver's state in memory. */
const MAX_RUNNING = 2;

const requestSchema = z.array(z.object({
  source: z.string(),
  pushes: z.array(z.base64().transform((text) => Uint8Array.fromBase64(text)))
    .max(KINDS.length).optional(),
}));

export function addPreviewRoute(
  app: Hono,
  { preview, published }: Pick<AdminSources, "preview" | "published">,
): void {
  if (preview === undefined) return;
  const tooLarge = (context: Context): Response => {
    const error = `a preview takes at most ${MAX_MIB} MiB of objects and ${MAX_SITES} sites; ` +
      "preview fewer sites with --site";
    return context.json({ error }, 413);
  };
  let running = 0;
  const takeTurn: MiddlewareHandler = async (context, next) => {
    if (published() === undefined || running >= MAX_RUNNING) {
      const error = "the receiver is starting, or has other previews; try again";
      return context.json({ error }, 503);
    }
    running++;
    await next().finally(() => running--);
  };
  const limit = bodyLimit({ maxSize: MAX_MIB * 1024 * 1024, onError: tooLarge });
  app.post(PREVIEW_PATH, takeTurn, limit, async (context) => {
    // A web page cannot send this type to another origin without asking, and so cannot cause work.
    const isJson = context.req.header("content-type") === "application/json";
    const text = isJson ? await context.req.text() : "";
    // Parsed, a body of empty objects would take 30 times its size.
    if (text.split(/[,[{]/, MAX_JSON_VALUES).length === MAX_JSON_VALUES) return tooLarge(context);
    const body: unknown = isJson ? await context.req.json().catch(() => undefined) : undefined;
    if (Array.isArray(body) && body.length > MAX_SITES) return tooLarge(context);
    const { data: sources } = requestSchema.safeParse(body);
    if (sources === undefined) {
      return context.json({ error: "this route is for `pinnace check --files`" }, 400);
    }
    const result = await preview(sources);
    if (typeof result === "string") return context.json({ error: result }, 409);
    const hidden = result.sources.map((one) => (
      { ...one, before: withoutSecrets(one.before), after: withoutSecrets(one.after) }
    ));
    return context.json({ ...result, sources: hidden });
  });
}

function withoutSecrets(objects: readonly ShownObject[]): Json {
  return FINGERPRINTS.hideInRule(objects as unknown as Json);
}
