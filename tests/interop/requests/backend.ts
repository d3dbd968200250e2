/**
 * `backend.ts NAME ADDRESS PORT` runs an HTTP server that answers `/SECONDS` with its name, after that
 * time. It is a process of its own, so that it can be killed.
 *
 * @module
 */
import { pause } from "../lib/wait.ts";

const [name, hostname, port] = Deno.args as [string, string, string];

Deno.serve({ hostname, port: Number(port) }, async ({ url }) => {
  await pause(Number(new URL(url).pathname.slice(1)) * 1000);
  return new Response(name);
});
