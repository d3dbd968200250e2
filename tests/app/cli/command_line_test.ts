import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { folder, pinnace } from "./command.ts";
import { quickLaunch, Running } from "../daemon/running.ts";
import { fullTest } from "../../scale.ts";

const GOOD = `services:
  - name: orders
    ports: ["443:8443/GRPC"]
    endpoints: [192.0.2.1]
  - name: billing
    namespace: shop
    ports: [{ name: http, number: 80, protocol: HTTP }]
    endpoints: [192.0.2.2]
`;

Deno.test("command line: suggests a misspelt option and exits 2", async () => {
  const { code, stderr } = await pinnace("--confg", "x.yaml");
  assertEquals(code, 2);
  assertStringIncludes(stderr, "unknown option '--confg'\n(Did you mean --config?)");
});

Deno.test("command line: suggests a misspelt command and exits 2", async () => {
  const { code, stderr } = await pinnace("rendr", "--config", "x.yaml");
  assertEquals(code, 2);
  assertStringIncludes(stderr, "unknown command 'rendr'\n(Did you mean render?)");
});

Deno.test("command line: reports a missing configuration", async () => {
  const cases = [
    [["run"], "--config is required, for example --config"],
    [["--adopt-store"], "--config is required, for example --config"],
    [["validate"], "no configuration given; pass a file"],
    [["render", "shop/orders"], 'no configuration given (there is no file "shop/orders")'],
    [["explain", "orders"], "no configuration given; pass a file"],
  ] as const;
  for (const [args, message] of cases) {
    const { code, stderr } = await pinnace(...args);
    assertEquals(code, 2);
    assertStringIncludes(stderr, message);
  }
});

Deno.test("command line: suggests what to type for a file in place of a command", async () => {
  for (const first of [[], ["run"]]) {
    const { code, stderr } = await pinnace(...first, "my edge.yaml", "--store", "$s");
    assertEquals(code, 2);
    assertStringIncludes(stderr, "To serve it:  pinnace --config 'my edge.yaml' --store '$s'\n");
    assertStringIncludes(stderr, "To check it:  pinnace validate 'my edge.yaml'\n");
  }
});

Deno.test("command line: no value of a flag is dropped silently", async () => {
  const cases = [
    [["--store", "s", "validate", "a.yaml"], "unknown option '--store'"],
    [["run", "-c", "-"], "'pinnace run' cannot read its configuration from a pipe"],
  ] as const;
  for (const [args, message] of cases) {
    const { code, stderr } = await pinnace(...args);
    assertStringIncludes(stderr, message);
    assertEquals(code, 2);
  }
  await using dir = await folder({ "p.yaml": GOOD });
  const [a, b] = [`${dir.path}/a`, `${dir.path}/b`];
  for (const args of [["check", "-c", a, "-c", b], ["-c", a, "check", `--config=${b}`]]) {
    const { stderr } = await pinnace(...args);
    assertStringIncludes(
      stderr,
      `--config takes one value, but was given "${a}" and "${b}"; using`,
    );
  }
  const twice = await pinnace("render", `${dir.path}/p.yaml`, "--as", "envoy", "--as", "istio");
  assertStringIncludes(twice.stdout, "kind: ServiceEntry");
  assertStringIncludes(twice.stderr, '--as takes one value, but was given "envoy" and "istio"');
  assertEquals(twice.code, 0);
  const same = ["--as", "istio", "--as", "ISTIO", "--format", "json", "-o", "names"];
  assertEquals(await pinnace("-c", `${dir.path}/p.yaml`, "render", ...same), {
    code: 0,
    stdout: "ServiceEntry/default/orders\nServiceEntry/shop/billing\n",
    stderr: "",
  });
});

Deno.test("version: prints what --version prints, or JSON", async () => {
  const flag = await pinnace("--version");
  assertEquals(await pinnace("version"), flag);
  const { version, deno } = JSON.parse((await pinnace("version", "--output=JSON")).stdout);
  assertEquals([`pinnace ${version}\n`, deno], [flag.stdout, Deno.version.deno]);
});

Deno.test("command line: admin commands exit 1 if nothing answers", async () => {
  for (const args of [["status"], ["snapshots", "list"], ["snapshots", "confirm", "x"]]) {
    const admin = await pinnace(...args, "--admin", "127.0.0.1:2");
    assertEquals([admin.code, admin.stdout], [1, ""]);
    assertStringIncludes(admin.stderr, "error: cannot reach Pinnace at 127.0.0.1:2");
  }
});

Deno.test("command line: the status of a stopped instance has a remedy", async () => {
  await using dir = await folder({ "p.yaml": `admin: 127.0.0.1:2\n${GOOD}` });
  const { code, stderr } = await pinnace("status", "--config", `${dir.path}/p.yaml`);
  assertEquals(code, 1);
  assertMatch(stderr, /cannot reach Pinnace at 127.0.0.1:2: .*; check that it is running\n/);
});

Deno.test("command line: invalid status and probe options exit 2 before connecting", async () => {
  const wrong: [string[], string][] = [
    [["status", "--admin", "a:1", "--format", "xml"], "Allowed choices are text, json"],
    [["probe"], "missing required argument 'address'"],
    [["probe", "nowhere"], 'error: invalid address "nowhere": expected host:port'],
    [["probe", "a:1", "--protocol", "http"], "Allowed choices are mcp, ads, ads-delta"],
    [
      ["probe", "a:1", "--as", "Envoy", "--protocol", "ADS", "-o", "JSON", "--timeout", "soon"],
      "invalid --timeout soon: expected a duration",
    ],
    [["probe", "a:1", "--folow"], "Did you mean --follow?"],
  ];
  for (const [args, message] of wrong) {
    const { code, stderr } = await pinnace(...args);
    assertEquals([args.join(" "), code], [args.join(" "), 2]);
    assertStringIncludes(stderr, message);
  }
});

Deno.test("command line: rejects an empty path instead of using the working directory", async () => {
  for (const args of [["--config", ""], ["--config", "x.yaml", "--store", ""]]) {
    const { code, stderr } = await pinnace(...args);
    assertEquals(code, 2);
    assertStringIncludes(stderr, `error: ${args.at(-2)} must not be empty`);
  }
});

Deno.test("command line: --version matches deno.json and --help lists the commands", async () => {
  const { version } = JSON.parse(await Deno.readTextFile("deno.json"));
  assertEquals(await pinnace("--version"), { code: 0, stdout: `pinnace ${version}\n`, stderr: "" });
  const help = await pinnace("--help");
  assertEquals(help.code, 0);
  for (
    const word of [
      "--config",
      "--store",
      "run",
      "validate",
      "render",
      "status",
      "probe",
      "snapshots",
    ]
  ) {
    assertStringIncludes(help.stdout, word);
  }
});

Deno.test("validate: exits 0 for a valid configuration", async () => {
  await using dir = await folder({ "p.yaml": GOOD });
  const { code, stdout, stderr } = await pinnace("validate", "--config", `${dir.path}/p.yaml`);
  assertEquals([code, stdout, stderr], [0, "", "2 services in 1 file: OK\n"]);
});

Deno.test("validate: reports errors with file, line and column, and exits 1", async () => {
  await using dir = await folder({ "p.yaml": GOOD.replace("number: 80", "number: 0") });
  const { code, stdout } = await pinnace("validate", "--config", `${dir.path}/p.yaml`);
  assertEquals(code, 1);
  assertMatch(stdout, /p\.yaml:7:\d+: error: .*\[/);
});

Deno.test("render: prints all resources sorted by name, or only the named ones", async () => {
  await using dir = await folder({ "p.yaml": GOOD });
  const all = await pinnace("render", "--config", `${dir.path}/p.yaml`);
  assertEquals(all.code, 0);
  assertEquals([...all.stdout.matchAll(/^ {2}name: (.*)$/gm)].map(([, n]) => n), [
    "orders",
    "billing",
  ]);
  const one = await pinnace("render", "--config", `${dir.path}/p.yaml`, "shop/billing");
  assertEquals([...one.stdout.matchAll(/^ {2}name: (.*)$/gm)].map(([, n]) => n), ["billing"]);
  const none = await pinnace("render", "--config", `${dir.path}/p.yaml`, "billing");
  assertEquals(none.code, 1);
  assertStringIncludes(none.stderr, "resource billing not found");
});

Deno.test("render: prints a service together with its traffic rules", async () => {
  const endpoint = "{ address: 192.0.2.1, labels: { version: v1 } }";
  const split = (name: string) =>
    `  - { name: ${name}, hosts: [${name}.example, "*.${name}.example"], ports: [80/HTTP], ` +
    `endpoints: [${endpoint}], split: { v1: 1 } }\n`;
  await using dir = await folder({ "p.yaml": `services:\n${split("b")}${split("a")}` });
  const printed = async (...names: string[]) => {
    const { stdout, code } = await pinnace("render", "--config", `${dir.path}/p.yaml`, ...names);
    assertEquals(code, 0);
    const found = stdout.matchAll(/^kind: (.*)\nmetadata:\n {2}name: (.*)$/gm);
    return [...found].map(([, kind, name]) => `${kind} ${name}`);
  };
  const of = (name: string) => [
    `ServiceEntry ${name}`,
    `VirtualService ${name}`,
    `DestinationRule ${name}`,
    `DestinationRule ${name}-host-2`,
  ];
  assertEquals(await printed(), [...of("a"), ...of("b")]);
  assertEquals(await printed("default/b"), of("b"));
  assertEquals(await printed("default/a-host-2", "default/a"), [
    "DestinationRule a-host-2",
    ...of("a").slice(0, 3),
  ]);
});

Deno.test("validate, render: succeed without local services and mention remote sources", async () => {
  const pulled = Array.from({ length: 5 }, (_, i) => `"xds://hub-${i}.example:15010"`).join(", ");
  await using dir = await folder({
    "receive.yaml": 'receive: "127.0.0.1:9901"\n',
    "pull.yaml": `include: [${pulled}]\n`,
    "both.yaml": `receive: "127.0.0.1:9901"\ninclude: ["xds://hub-0.example:15010"]\n${GOOD}`,
  });
  const note = (others: string) =>
    `only local files were read; resources from ${others} are not included\n`;
  const hub = "xds://hub-0.example:15010";
  const hubs = [0, 1, 2].map((i) => `xds://hub-${i}.example:15010`).join(", ");
  for (
    const [file, services, elsewhere] of [
      ["receive", 0, note("receive 127.0.0.1:9901")],
      ["pull", 0, note(`${hubs}, 2 more`)],
      ["both", 2, note(`receive 127.0.0.1:9901, ${hub}`)],
    ] as const
  ) {
    const config = `${dir.path}/${file}.yaml`;
    const validated = await pinnace("validate", "--config", config);
    assertEquals(validated, {
      code: 0,
      stdout: "",
      stderr: `${services} services in 1 file: OK\n${elsewhere}`,
    });
    const rendered = await pinnace("render", "--config", config);
    assertEquals([rendered.code, rendered.stderr], [0, elsewhere]);
    assertEquals(rendered.stdout.match(/^---$/gm)?.length ?? 0, services);
  }
  const both = `${dir.path}/both.yaml`;
  assertEquals((await pinnace("render", "--config", both, "shop/billing")).stderr, "");
  const { code, stderr } = await pinnace("render", "--config", both, "shop/elsewhere");
  assertEquals(code, 1);
  assertMatch(
    stderr,
    /^resource shop\/elsewhere not found; .*\nonly local files were read; /,
  );
});

Deno.test("run: exits 1 with a reason if there is no configuration and no store", async () => {
  await using dir = await folder({});
  const missing = await pinnace("--config", `${dir.path}/nope.yaml`, "--store", `${dir.path}/s`);
  assertEquals(missing.code, 1);
  assertStringIncludes(missing.stderr, "nope.yaml does not exist");
  assertStringIncludes(missing.stderr, "nothing to serve");
});

fullTest(
  "run: becomes ready with only `receive` and logs that no discovery port is open",
  async () => {
    await using running = await Running.prepare(quickLaunch());
    await Deno.writeTextFile(
      running.config,
      `receive: "127.0.0.1:0"\nlisten: []\nadmin: "${running.admin}"\n`,
    );
    await running.run();
    await running.logged(/not accepting discovery connections: `listen` is empty +services=0/);
    await running.logged(/accepting connections from sources +receive=127\.0\.0\.1:\d+/);
  },
);

Deno.test("command line: plan and preview point to check --files", async () => {
  for (const word of ["plan", "preview"]) {
    const { code, stderr } = await pinnace(word);
    assertEquals(code, 2);
    assertStringIncludes(stderr, "pinnace check --files DIR");
  }
});
