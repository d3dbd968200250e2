import { assert, assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import { matchesAny } from "../../../../lib/base/util/pattern.ts";
import { isDomain, isKubernetesSubdomain } from "../../../../lib/core/convert/rules/names.ts";
import {
  hostPatterns,
  templateProblem,
} from "../../../../lib/sources/registries/common/host_template.ts";
import { hostOf } from "../../../../lib/sources/registries/common/naming.ts";
import { LEAVE_TIME } from "../../../../lib/sources/registries/common/retention.ts";
import fc from "../../../fast_check.ts";
import { runs } from "../../../scale.ts";
import { Bridge, service } from "./fixture.ts";

const NACOS = "{service}.{group}.{namespace}.nacos";
const VARIABLES = ["service", "group", "namespace"];

const name = fc.oneof(
  fc.string({ unit: "binary" }),
  fc.string({ unit: fc.constantFrom(..."aZ09._-:@ 订\ud800"), maxLength: 400, size: "max" }),
  fc.string({ unit: fc.constantFrom(..."aB1_-."), maxLength: 6 }),
  fc.string({ unit: fc.constantFrom(..."19"), maxLength: 300, size: "max" }),
);
const names = fc.record({ service: name, group: name, namespace: name });
const template = fc.array(
  fc.constantFrom(".", "-", "a", "7", "b".repeat(50), ...VARIABLES.map((one) => `{${one}}`)),
  { maxLength: 10 },
).map((parts) => `{service}${parts.join("")}`).filter((one) => !templateProblem(one, VARIABLES));

Deno.test("registry names: hosts never change between releases", () => {
  const hosts = {
    orders: "orders",
    "My_Svc v2": "my-svc-v2",
    "a@@b": "a--b",
    "providers:com.x.Hello::": "providers-com.x.hello",
    "providers:com.x.Hello:1.0:": "providers-com.x.hello-1.0",
    "providers:com.x.Hello::1.0": "providers-com.x.hello--1.0",
    "._a_..b.": "a.b",
    "订单": "x-8f237fa4",
    "订单-api": "api-f8ff04d3",
    "": "x-df3f6198",
    ["a".repeat(64)]: `${"a".repeat(54)}-b5c70351`,
  };
  for (const [service, host] of Object.entries(hosts)) {
    const names = { service, group: "DEFAULT_GROUP", namespace: "public" };
    assertEquals(hostOf(NACOS, names), `${host}.default-group.public.nacos`);
  }
  assertEquals(hostOf("{service}", { service: "10.0.0.1" }), "10.0.0.x1");
});

Deno.test("registry names: any names give a valid host and name under any valid template", async () => {
  await fc.assert(
    fc.property(template, names, (template, names) => {
      const host = hostOf(template, names);
      assert(isDomain(host) && !/(?:^|\.)\d+$/.test(host), host);
      assert(isKubernetesSubdomain(`${host}.65535`), host);
    }),
    runs(20_000),
  );
});

Deno.test("registry names: names that differ only in a dropped part get different hosts", () => {
  for (const start of ["订", "a".repeat(70), "abc.".repeat(80)]) {
    const [a, b] = ["单", "户"].map((end) => hostOf(NACOS, { service: start + end }));
    assertNotEquals(a, b);
  }
});

Deno.test("registry names: an invalid template is explained", () => {
  const problems = {
    "{servce}.nacos": /unknown variable.*did you mean \{service\}/,
    "{service}.{zone}": /valid variables: \{service\}, \{group\}/,
    "{group}.nacos": /must contain \{service\}/,
    "${service}.nacos": /no \$/,
    "{{service}}.nacos": /single braces/,
    "{service}.Nacos": /lower-case/,
    "{service}..nacos": /host name/,
    "{service}.nacos:80": /host name/,
    "*.{service}": /host name/,
    "{service}.{group": /host name/,
    "{service}.1": /number/,
    ["{service}".repeat(7)]: /at most 6/,
    ["{service}" + ".a".repeat(100)]: /at most 160/,
  };
  for (const [text, expected] of Object.entries(problems)) {
    assertMatch(Object.values(templateProblem(text, VARIABLES) ?? {}).join("; "), expected);
  }
});

Deno.test("registry names: the patterns of an entry match its hosts", async () => {
  const selected = { service: [], group: ["DEFAULT_GROUP", "订单"], namespace: ["a", "team_*"] };
  assertEquals(hostPatterns(NACOS, selected), ["*.*.a.nacos", "*.*.team*.nacos"]);
  assertEquals(hostPatterns(NACOS, { group: ["DEFAULT_GROUP"] }), ["*.default-group.*.nacos"]);
  await fc.assert(
    fc.property(names, fc.nat(6), (names, cut) => {
      const { service, group } = names;
      const selected = { service: [`${service.slice(0, cut)}*`], group: [group] };
      assert(matchesAny(hostPatterns(NACOS, selected), hostOf(NACOS, names)));
    }),
    runs(10_000),
  );
});

Deno.test("registry names: of services that arrive together, the order decides nothing", async () => {
  const rivals = [service("A_B", 1), service("a-b", 2), service("a:b", 3)];
  for (const first of [rivals, rivals.toReversed()]) {
    await using bridge = await Bridge.start(first);
    assertEquals(bridge.served, { "a-b": [2] });
    const messages = (await bridge.findings()).map(({ message }) => message);
    assertEquals(messages[0], 'service "A_B" is not served: its host a-b.test belongs to "a-b"');
    assertEquals(await bridge.rules(), ["collision", "collision"]);
  }
});

Deno.test("registry names: a service keeps its host until it is unlisted, across restarts", async () => {
  await using bridge = await Bridge.start([service("A_B", 1)]);
  await bridge.update(service("a-b", 2));
  await bridge.restart();
  await bridge.sync(service("a-b", 2));
  await bridge.update(service("A_B", 1), service("a-b", 3));
  assertEquals([bridge.served, await bridge.rules()], [{ "a-b": [1] }, ["collision"]]);
  await bridge.unlist("A_B");
  await bridge.clock.advance(LEAVE_TIME);
  assertEquals([bridge.served, await bridge.rules()], [{ "a-b": [3] }, []]);
});
