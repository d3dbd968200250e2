import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { run } from "./two_files.ts";

const SERVICE = "services: [{ name: a, ports: [80/HTTP], endpoints: [192.0.2.1] }]";
const SECRET = "hunter2";

function manifest(apiVersion: string, kind: string, spec: string): string {
  const head = `apiVersion: ${apiVersion}, kind: ${kind}, metadata: { name: own }`;
  return `${SERVICE}\n---\n{ ${head}, spec: ${spec} }`;
}

function route(fields: string): string {
  const spec = `{ hosts: [a], http: [{ ${fields}, route: [{ destination: { host: a } }] }] }`;
  return manifest("networking.istio.io/v1", "VirtualService", spec);
}

function condition(fields: string): string {
  const spec = `{ rules: [{ when: [{ ${fields} }] }] }`;
  return manifest("security.istio.io/v1", "AuthorizationPolicy", spec);
}

function patch(value: string): string {
  const merge = `{ applyTo: HTTP_ROUTE, patch: { operation: MERGE, value: { ${value} } } }`;
  return manifest("networking.istio.io/v1alpha3", "EnvoyFilter", `{ configPatches: [${merge}] }`);
}

const WITH_SECRET = [
  route(`match: [{ headers: { authorization: { exact: ${SECRET} } } }]`),
  route(`match: [{ headers: { cookie: { regex: ".*id=${SECRET}.*" } } }]`),
  route(`match: [{ headers: { x-session-id: { prefix: ${SECRET} } } }]`),
  route(`match: [{ headers: { x-caller: { exact: Bearer ${SECRET} } } }]`),
  route(`match: [{ withoutHeaders: { x-api-key: { exact: ${SECRET} } } }]`),
  route(`match: [{ queryParams: { access_token: { exact: ${SECRET} } } }]`),
  route(`match: [{ queryParams: { sig: { exact: ${SECRET} } } }]`),
  route(`rewrite: { uri: "/a?token=${SECRET}" }`),
  route(`headers: { response: { add: { x-auth: ${SECRET} } } }`),
  condition(`key: "request.headers[Authorization]", values: [${SECRET}]`),
  condition(`key: "request.headers[x-token]", notValues: [${SECRET}]`),
  patch(`request_headers_to_add: [{ header: { key: x-api-key, value: ${SECRET} } }]`),
  patch(`match: { headers: [{ name: cookie, string_match: { exact: ${SECRET} } }] }`),
];

Deno.test("secrets: a credential in a rule is never printed, and its change is a difference", async () => {
  for (const file of WITH_SECRET) {
    const rotated = file.replace(SECRET, `${SECRET}x`);
    for (const [before, after] of [[SERVICE, file], [file, SERVICE], [file, rotated]]) {
      for (const format of ["text", "json"]) {
        const { code, stdout, stderr } = await run(before, after, "-o", format);
        assertEquals(code, 1, `${file}\n${stderr}`);
        assertStringIncludes(stdout, after === rotated ? "(hidden 2)" : "(hidden 1)");
        assert(!(stdout + stderr).includes(SECRET), stdout + stderr);
      }
    }
  }
});

Deno.test("secrets: the other values that a rule matches are shown", async () => {
  const files = [
    route("name: token-route, match: [{ headers: { x-author: { exact: shown } } }]"),
    route("name: token-route, match: [{ uri: { prefix: /shown } }]"),
    condition('key: "request.auth.claims[group]", values: [shown]'),
  ];
  for (const file of files) assertStringIncludes((await run(SERVICE, file)).stdout, 'shown"');
});

Deno.test("secrets: a renamed rule shows whether its credential has changed too", async () => {
  const renamed = WITH_SECRET[0].replace("name: own", "name: new");
  const same = await run(WITH_SECRET[0], renamed);
  assertEquals(same.stdout.match(/hidden \d/g), ["hidden 1", "hidden 1"]);
  const rotated = await run(WITH_SECRET[0], renamed.replace(SECRET, "other"));
  assertEquals(rotated.stdout.match(/hidden \d/g)!.toSorted(), ["hidden 1", "hidden 2"]);
});
