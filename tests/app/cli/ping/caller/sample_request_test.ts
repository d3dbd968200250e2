/** The command with which a user sends a request from a pod. */
import { assertEquals } from "@std/assert";
import { clientFor } from "../../../../../lib/app/cli/ping/caller/sample_request.ts";

function commandFor(host: string, routeType: string, service = "pay", path?: string): string {
  return clientFor({ host, port: 81, routeType }, { service, path }).join(" ");
}

Deno.test("ping --from: the suggested client fits the port, the path and the wildcard", () => {
  const curl = "curl -sS --max-time 15";
  assertEquals(commandFor("a.test", "http", "pay", "/up"), `${curl} http://a.test:81/up`);
  assertEquals(commandFor("a.test", "tls"), `${curl} https://a.test:81/`);
  assertEquals(commandFor("a.test", "tcp"), "nc -w 3 a.test 81");
  assertEquals(commandFor("*.a.test", "tcp", "db.a.test"), "nc -w 3 db.a.test 81");
  assertEquals(commandFor("*.a.test", "tcp"), "nc -w 3 NAME.a.test 81");
});
