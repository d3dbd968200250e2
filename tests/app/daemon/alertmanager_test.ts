import { assert, assertEquals, assertMatch } from "@std/assert";
import {
  Alertmanager,
  LIFETIME,
  MAX_RESOLVED,
  type PostableAlert,
  REPEAT,
} from "../../../lib/app/daemon/alertmanager.ts";
import { HttpCallError } from "../../../lib/core/net/http/json_call.ts";
import { FakeClock } from "../../base/util/fake_clock.ts";
import { normalise, wrong } from "../../core/config/testdata/settings_input.ts";
import type { Alert } from "../../../lib/base/model/alerts.ts";

const BEHIND: Alert = { kind: "sinkBehind", subject: "hub", since: 0, message: "m" };

/** An `Alertmanager` whose server has the clock `skew` ms ahead, and fails while `isDown`. */
class Harness {
  readonly clock = new FakeClock();
  readonly requests: { readonly at: number; readonly alerts: PostableAlert[] }[] = [];
  isDown = false;
  skew = 0;
  readonly sender = new Alertmanager({
    clock: this.clock,
    random: () => 0,
    onResult: () => {},
    post: (alerts) => {
      const at = this.clock.now() + this.skew;
      this.requests.push({ at, alerts });
      return this.isDown ? Promise.reject(new HttpCallError("no", 400)) : Promise.resolve(at);
    },
  });

  /** Reports these alerts once a second for `ms` milliseconds. */
  async run(ms: number, alerts: readonly Alert[], instance = "edge"): Promise<void> {
    for (let left = ms; left > 0; left -= 1000) {
      this.sender.update(instance, alerts);
      await this.clock.advance(1000);
    }
  }

  /** The state of each alert in the last request, as the server sees it. */
  get last(): string[] {
    const { at, alerts } = this.requests.at(-1)!;
    return alerts.map(({ labels, endsAt }) =>
      `${labels.instance} ${Date.parse(endsAt) > at ? "firing" : "resolved"}`
    );
  }
}

Deno.test("alertmanager: repeats an alert, resolves it at once, and then falls silent", async () => {
  const test = new Harness();
  await test.run(REPEAT, []);
  assertEquals(test.requests, []);
  await test.run(3 * REPEAT - 5000, [BEHIND]);
  assertEquals([test.requests.length, test.last], [3, ["edge firing"]]);
  await test.run(1000, []);
  assertEquals([test.requests.length, test.last], [4, ["edge resolved"]]);
  await test.run(2 * LIFETIME, []);
  assertEquals(test.requests.length, 3 + LIFETIME / REPEAT);
});

Deno.test("alertmanager: keeps labels stable while the message changes", async () => {
  const test = new Harness();
  await test.run(REPEAT, [BEHIND, { kind: "held", subject: "", since: 0, message: "" }]);
  await test.run(1000, [{ ...BEHIND, message: "<!channel> @here --store /a@b" }]);
  const [first, second] = test.requests.map(({ alerts }) => alerts);
  const common = { instance: "edge", severity: "critical" };
  assertEquals(first!.map(({ labels }) => labels), [
    { ...common, alertname: "PinnaceSinkBehind", kind: "sinkBehind", subject: "hub" },
    { ...common, alertname: "PinnaceHeld", kind: "held" },
  ]);
  assertEquals(second![0]!.labels, first![0]!.labels);
  assertEquals(second![0]!.annotations.description, "‹!channel> ＠here --store /a@b");
});

Deno.test("alertmanager: a new instance name or a relapse leaves one firing alert", async () => {
  const test = new Harness();
  await test.run(1000, [BEHIND]);
  await test.run(1000, [BEHIND], "new");
  assertEquals(test.last, ["new firing", "edge resolved"]);
  await test.run(1000, [BEHIND]);
  assertEquals(test.last, ["edge firing", "new resolved"]);
});

Deno.test("alertmanager: backs off without giving up, and then sends the current state", async () => {
  const test = new Harness();
  test.isDown = true;
  await test.run(20 * REPEAT, [BEHIND]);
  assert(test.requests.length < 30, `${test.requests.length}`);
  test.isDown = false;
  test.sender.resend();
  await test.run(1000, []);
  assertEquals(test.last, ["edge resolved"]);
});

Deno.test("alertmanager: gives times by the server's clock", async () => {
  for (const skew of [-600_000, 86_400_000]) {
    const test = new Harness();
    test.skew = skew;
    await test.run(2000, [BEHIND]);
    assertEquals(test.last, ["edge firing"]);
    await test.run(1000, []);
    assertEquals(test.last, ["edge resolved"]);
  }
});

Deno.test("alertmanager: bounds the resolved alerts, and sends nothing once disposed", async () => {
  const test = new Harness();
  const many = Array.from({ length: MAX_RESOLVED + 1 }, (_, n) => ({ ...BEHIND, subject: `${n}` }));
  await test.run(1000, many);
  await test.run(1000, []);
  await test.sender[Symbol.asyncDispose]();
  await test.run(1000, [BEHIND]);
  assertEquals(test.requests.map(({ alerts }) => alerts.length), [MAX_RESOLVED + 1, MAX_RESOLVED]);
});

Deno.test("alertmanager: its URL needs a format, and the default format is not stored", () => {
  for (const url of ["http://a:9093", "https://a/prefix/api/v2/alerts"]) {
    assertMatch(wrong(`alerts: { webhook: "${url}" }`).join(), /looks like an Alertmanager/);
    for (const format of ["alertmanager", "pinnace"] as const) {
      const text = `alerts: { webhook: "${url}", format: ${format} }`;
      assertEquals([wrong(text), normalise(text).webhook], [[], { url, format }]);
    }
  }
  assertEquals(normalise("alerts: { webhook: 'http://a/b' }").webhook, { url: "http://a/b" });
});
