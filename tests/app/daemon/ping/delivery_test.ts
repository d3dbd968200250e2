/** What `ping` says of a service that an instance's own clients do not use. */
import { assertEquals } from "@std/assert";
import { deliverySteps } from "../../../../lib/app/daemon/ping/delivery.ts";

const KEY = "shop/pay";
const snapshot = {
  settings: {},
  collections: new Map([["ServiceEntry", new Map([[KEY, { version: "1" }]])]]),
};

function envoy(rejection?: string) {
  const refusal = rejection && { message: rejection };
  return { kind: "envoy", desired: { view: snapshot }, member: () => ({ name: "web", refusal }) };
}

function stepsOf({ consumers = [envoy()], findings = [], isMissing = false }): string[] {
  const sources = {
    cache: { current: { snapshot } },
    rollout: () => ({ waves: [] }),
    withheld: () => [],
    sinks: () => [],
    consumers: () => consumers,
    findings: () => findings,
    istiods: () => ({ isMissing, outages: () => [] }),
  };
  return deliverySteps(KEY, { hosts: ["pay.example"] }, [], sources, { admin: () => "status" })
    .map(({ status, detail }) => `${status}: ${detail}`);
}

Deno.test("ping: fails if a client has rejected the service, and warns of another rejection", () => {
  const own = "outbound|80||pay.example: Invalid path";
  assertEquals(stepsOf({ consumers: [envoy(own)] }), [`failed: web has rejected it: ${own}`]);
  const other = "outbound|80||api.pay.example: Invalid path";
  assertEquals(stepsOf({ consumers: [envoy(other)] }), [
    "ok: it is sent to web",
    `warning: web has rejected a push, which may affect it: ${other}`,
  ]);
});

Deno.test("ping: warns if another service has the TCP port at Envoys", () => {
  const taken = (subject: string) => ({ rule: "view/port-taken", subject, message: subject });
  assertEquals(stepsOf({ findings: [taken(KEY), taken("shop/other")] }), [
    "ok: it is sent to web",
    `warning: at Envoys, ${KEY}`,
  ]);
});

Deno.test("ping: fails if Envoys do not get an endpoint, because it is their own listener", () => {
  const findings = [{ rule: "view/own-listener", subject: KEY, message: "it is left out" }];
  assertEquals(stepsOf({ findings }), ["failed: at Envoys, it is left out"]);
});

Deno.test("ping: an instance without clients fails only if its istiod has left", () => {
  const statusOf = (isMissing: boolean) => stepsOf({ consumers: [], isMissing })[0].split(":")[0];
  assertEquals([statusOf(false), statusOf(true)], ["warning", "failed"]);
});
