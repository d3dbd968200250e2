/** 0.3.0 admits a site with grants that it does not know, and keeps them when it writes the record. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { TempFolder } from "../../core/net/tls/certificates.ts";
import { Bench, logged, start, succeeds } from "../enrolment/bench.ts";
import { freePort } from "../lib/ports.ts";
import { releaseLaunch } from "../lib/releases.ts";

const NEW_GRANTS = [
  ...["--field", "DestinationRule.trafficPolicy.tls.credentialName", "--caller", "ingress"],
  ...["--endpoint-range", "fd00:1::/48", "--allow-endpoint", "127.0.0.0/8"],
];

export async function keepsNewGrants(): Promise<void> {
  await using root = await TempFolder.create();
  const config = ["--config", root.at("receiver/pinnace.yaml")];
  const bench = new Bench(root, config);
  const places = ["--dir", root.at("receiver"), "--ca", root.at("ca")];
  await succeeds("certs", "ca", root.at("ca"));
  await succeeds("init", "receiver", ...places, "--admin", `127.0.0.1:${freePort()}`);
  await bench.edit("receiver/pinnace.yaml", ":9901", `:${freePort()}`);
  await bench.edit("receiver/pinnace.yaml", ":15012", `:${freePort()}`);
  const token = await bench.invite("fra", ...NEW_GRANTS);

  await using receiver = start(config, releaseLaunch("0.3.0"));
  await logged(receiver, /accepting connections from sources/);
  await succeeds(...bench.joinArguments(token, "fra"));
  assertEquals(await bench.check("fra"), "accepted");
  const host = ["--host", "pay.example.org"];
  await using grant = start(["grant", "fra", ...host, ...config], releaseLaunch("0.3.0"));
  assertEquals((await grant.end()).code, 0);

  const listed = await succeeds("sites", "list", ...config);
  assertStringIncludes(listed, [...host, ...NEW_GRANTS].join(" "));

  await succeeds("revoke", "fra", "--wait", ...config);
  assertStringIncludes(await bench.check("fra"), "is revoked");
  await receiver[Symbol.asyncDispose]();
  await succeeds("revoke", "fra", "--wait", "--timeout", "0", ...config);
}
