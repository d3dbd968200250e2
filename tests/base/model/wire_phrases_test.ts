/** Released versions match these words. If a test here fails, restore the phrase. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import * as phrases from "../../../lib/base/model/wire_phrases.ts";

Deno.test("wire phrases: refusals", () => {
  assertEquals(phrases.REFUSAL_PHRASES, {
    // Sent by 0.1.0.
    certificateNeeded: "a client certificate is needed",
    // Read since 0.2.0.
    certificateRequired: "a client certificate is required",
    yourCertificate: "your certificate",
    noAllowedName: "none of your certificate",
    authenticatedBefore: "has authenticated before",
    tokenName: "name of a token",
    ownInstance: "this Pinnace itself",
    unknownSource: "receive.from",
    noCollection: "receive.collections",
    tooManySources: "too many sources",
    receiverFault: "the receiver cannot",
    // Read since 0.3.0.
    newToken: "get a new token",
    // Read since 0.4.0.
    uncheckable: "cannot be checked",
    clientCertificate: "the client certificate",
    // Read since 0.5.0.
    lostRecords: "if the receiver lost its records",
  });
});

Deno.test("wire phrases: futile grants, sent up to 0.7.0", () => {
  assertEquals(phrases.FUTILE_GRANT_PHRASES, {
    noEntry: "the source serves no entry for its host",
    ofService: "belongs to a Kubernetes Service",
  });
});

Deno.test("wire phrases: requests to reconnect, read since 0.3.0", () => {
  assertEquals(phrases.RECONNECT_PHRASES, {
    unavailable: "changed; reconnect",
    abortedSingular: "source has changed",
    abortedPlural: "source have changed",
  });
});

Deno.test("wire phrases: a message that is too large, read since 0.1.0", () => {
  assertEquals(phrases.describeTooLarge(2, 1), "Received message larger than max (2 vs 1)");
});

Deno.test("wire phrases: a duplicate stream, read since 0.2.0", () => {
  assertEquals(phrases.DUPLICATE_STREAM_PHRASE, "this source is already connected by stream");
});

Deno.test("wire phrases: enrolment", () => {
  assertEquals(phrases.ENROLMENT_PHRASES, {
    // Read since 0.2.0.
    revoked: "is revoked",
    expired: "too long ago",
    // Read since 0.4.0.
    busy: "the receiver has too many enrolment requests",
  });
});

Deno.test("wire phrases: the verdict for a lost istiod, read since 0.6.0", () => {
  assertEquals(
    phrases.ISTIOD_GONE_REASON,
    "istiod was not connected to the receiver, so the change has reached no proxy",
  );
});

Deno.test("wire phrases: the remedies of a report", () => {
  assertEquals(phrases.REPORT_REMEDIES, {
    // Read since 0.4.0.
    noTunnel: "set `receive.tunnel` on every replica of the receiver, upgrading it if need be, " +
      "and connect with a client certificate; or remove `tunnel` from the sink",
    localAddress: "register another address, or set `tunnel: { allowLocal: true }` on the sink",
    // Read since 0.5.0.
    loopback: "list this machine's address, or turn on the tunnel: `tunnel: true` on the edge's " +
      "sink, no `tunnel: false` on the service, and `receive.tunnel` on the receiver",
  });
  // Read since 0.8.0.
  assertEquals(phrases.PRIMARY_REMEDIES, {
    none: "promote a standby, or correct the service's `healthCheck` or `endpoints`",
    several: "demote all but one, or use a check that passes only on the primary",
  });
  // Read since 0.4.0.
  assertEquals(
    phrases.FILTERED_REMEDY,
    "run `pinnace validate` on the site's files; a filtered sink gets no details",
  );
  assertEquals(phrases.keyRemedy("`ports`"), "did you mean `ports`?");
  assertEquals(phrases.variableRemedy("HOST"), "set HOST, or use a literal value");
  assertMatch(phrases.keyRemedy("`ports`"), phrases.NAME_REMEDY);
  assertMatch(phrases.variableRemedy("HOST"), phrases.NAME_REMEDY);
  // Read since 0.6.0.
  assertEquals(phrases.TRUNCATION_REMEDIES, {
    newline: "if the file is complete, add a newline at its end",
    blankKey: "if the file is complete, remove the key, or write {} after it",
    services: "for no services, write `services: []`",
    manifests:
      "for none, add the document `{ apiVersion: v1, kind: List, items: [] }` or remove the file",
    include: "to include nothing, write `include: []`",
  });
});

Deno.test("wire phrases: the messages and subjects of a report", () => {
  // Sent by 0.3.0.
  assertEquals(
    phrases.UNKNOWN_KEY.exec("unknown key `pass:x` [config/unknown-key]")?.[0],
    "pass:x",
  );
  // Read since 0.5.0.
  assertEquals(
    phrases.LOOPBACK_MESSAGE,
    "a loopback endpoint leads a client on another machine, or in a pod, to itself " +
      "[pinnace/loopback-endpoint]",
  );
  assertEquals(phrases.waitsForMessage("ServiceEntry a/b"), "waits for ServiceEntry a/b");
  // Read since 0.6.0.
  assertEquals(phrases.unencryptedSubject("a/b"), "unencrypted a/b");
});

Deno.test("wire phrases: the Lease of an abandoned tunnel, read since 0.3.0", () => {
  const stored = "the replica r-1 has stopped, or cannot reach the API server";
  assertEquals(phrases.stoppedReplicaMessage("r-1"), stored);
  assertEquals(phrases.stoppedReplicaIn(stored), "r-1");
});

Deno.test("wire phrases: the stored error of a health check, read since 0.2.0", () => {
  assertEquals(phrases.CANNOT_CONNECT, "cannot connect: ");
});

Deno.test("wire phrases: what commands read in the admin API", () => {
  // Read since 0.2.0.
  assertEquals(phrases.lagPrefix("hub:1"), "hub:1: ");
  // Read since 0.2.0.
  assertEquals(phrases.expiryPrefix("CN=a", "expired"), "the certificate CN=a expired on ");
  // Read since 0.5.0.
  assertEquals(phrases.deadBackendPrefix("a:80"), "cannot connect to a:80: ");
  assertEquals(phrases.waveSubject(2), "wave 2");
  assertEquals(phrases.waveIn("wave 2"), "2");
  assertEquals(phrases.BLOCK_LIST_PHRASES, {
    noun: "object",
    blocked: "blocked",
    staged: "staged",
    amongThem: ", among them",
  });
});

Deno.test("wire phrases: the separator in a list of blocks, read since 0.5.0", () => {
  assertEquals(phrases.CAUSE_SEPARATOR, " | ");
});

Deno.test("phrasePattern: matches an inserted phrase literally", () => {
  const pattern = phrases.phrasePattern`^\w+ .*${"receive.from"}$`;
  assert(pattern.test("see the\nreceive.from"));
  assert(!pattern.test("see receive-from"));
});
