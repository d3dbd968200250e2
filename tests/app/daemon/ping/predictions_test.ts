/** Which predictions `ping --from` replaces with what it has observed. */
import { assertEquals } from "@std/assert";
import { predicting, type Prediction } from "../../../../lib/app/daemon/ping/predictions.ts";
import { pingReport, pingSchema, withCallerSteps } from "../../../../lib/app/daemon/ping/report.ts";
import { failed, ok, warning } from "../../../../lib/core/plugin/diagnosis/step.ts";

const ANSWER = pingReport({
  service: "shop/pay",
  steps: [
    ...predicting("settings", [failed("mesh", "mutual TLS", "remove it")]),
    ...predicting("visibility", [warning("mesh", "hidden", "label it")]),
    warning("mesh", "no istiod", "start it"),
  ],
  endpoints: [{ site: "fra", servicePort: 80, address: "a", port: 1, status: "ok", detail: "" }],
});

function after(observed: readonly Prediction[]): string[] {
  const report = withCallerSteps(ANSWER, [ok("caller", "agrees")], observed);
  assertEquals(pingSchema.parse(report), report, "it has only the published fields");
  const mesh = report.steps.filter(({ step }) => step === "mesh");
  return [report.result, ...mesh.map(({ detail }) => detail)];
}

Deno.test("ping --from: drops only the predictions of what it has observed", () => {
  assertEquals(after([]), ["failed", "mutual TLS", "hidden", "no istiod"]);
  assertEquals(after(["settings"]), ["passed", "hidden", "no istiod"]);
  assertEquals(after(["settings", "visibility"]), ["passed", "no istiod"]);
});
