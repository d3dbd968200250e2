import { assertMatch, assertThrows } from "@std/assert";
import { SetupError } from "../../../../lib/app/cli/certs/setup_error.ts";
import { readValidConfig } from "../../../../lib/app/cli/service/plan.ts";
import { folder } from "../command.ts";

Deno.test("service install: says how to pass a variable only if an error is about one", async () => {
  const cases = [
    ["instance: ${PINNACE_UNSET}", /sudo .*PINNACE_UNSET/],
    ["listen: ${PINNACE_UNSET}", /sudo .*PINNACE_UNSET/],
    ["sinks: [{ address: '${PINNACE_UNSET}:1' }]", /sudo .*PINNACE_UNSET/],
    [
      "services: [{ name: a, ports: [80], endpoints: ['${PINNACE_UNSET}'] }]",
      /sudo .*PINNACE_UNSET/,
    ],
    ["instance: ${PINNACE_UNSET:-a}\nunknown: 1", /check it with/],
  ] as const;
  for (const [text, hint] of cases) {
    await using dir = await folder({ "p.yaml": `${text}\n` });
    const error = assertThrows(() => readValidConfig(`${dir.path}/p.yaml`), SetupError);
    assertMatch(error.hint.at(-1)!, hint);
  }
});
