import { assertEquals, assertStringIncludes } from "@std/assert";
import { readConfig } from "../../../lib/app/cli/read_config.ts";
import { loadKeys } from "./services/load_service.ts";
import { hints, normalise, wrong } from "./testdata/settings_input.ts";
import { TempFolder } from "./testdata/temp_folder.ts";

Deno.test("typed values: a path that was meant as something else gets its spelling", () => {
  for (
    const [keys, says] of [
      ["tls: yes", "`tls: true`"],
      ["tls: off", "remove `tls`"],
      ["tls: ca.pem", "{ ca: FILE }"],
      ["tls: insecure", "always verified"],
      ["tls: { ca: system }", "remove the key"],
      ["tls: { serverName: 'a.test:443' }", "write a.test"],
      ["tokenFile: ~/token", "${HOME}"],
      ["tokenFile: Bearer abc", "in a file"],
    ] as const
  ) {
    for (const start of ["sinks: { address", "include: { xds"]) {
      const text = `${start}: "127.0.0.1:1", ${keys} }`;
      assertEquals(wrong(text).map((line) => line.split(" ")[0]), ["warning"], text);
      assertStringIncludes(hints(text).join(), says);
    }
  }
  const { text } = loadKeys("endpoints: 127.0.0.1\nhealthCheck: { http: /, tls: no }");
  assertStringIncludes(text, "`tls: false`");
});

Deno.test("typed values: a duration of 0 needs no unit", () => {
  const text = "push: { quiet: ZERO }\ninclude: { xds: 'a:1', warmup: ZERO }";
  assertEquals(normalise(text.replaceAll("ZERO", "0")), normalise(text.replaceAll("ZERO", "0s")));
});

Deno.test("typed values: Kustomize's params.yaml is named as another tool's file", () => {
  using folder = new TempFolder();
  const { findings } = readConfig(folder.write("params.yaml", "varReference: [{ path: a }]\n"));
  assertStringIncludes(findings[0]!.message, "neither a Pinnace file");
});

Deno.test("include: an entry with ! excludes files", () => {
  using folder = new TempFolder();
  const files = { a: "d/a.yaml", b: "d/values.yaml", c: "d/test/values.yaml", d: "!d.yaml" };
  for (const [name, file] of Object.entries(files)) {
    folder.write(file, `services: [{ name: ${name}, ports: 80/HTTP, endpoints: [] }]\n`);
  }
  for (
    const [entry, names, warnings] of [
      ["!values.yaml", "a", 0],
      ["!**/val*", "a", 0],
      ["!./d/values.yaml", "ac", 0],
      ["!d/*.yaml", "c", 0],
      ["!test/", "ab", 0],
      ["!d/test/**", "ab", 0],
      ["!*.tmp.yaml", "abc", 0],
      ["!value.yaml", "abc", 1],
      ["!p.*", "abc", 1],
      ["!", "abc", 1],
      ["!d.yaml", "abcd", 0],
    ] as const
  ) {
    const { services, findings } = readConfig(
      folder.write("p.yaml", `include: ["${entry}", "d/**"]\n`),
    );
    const loaded = services.map(({ service }) => service.name).sort().join("");
    assertEquals([loaded, findings.length], [names, warnings], entry);
  }
});
