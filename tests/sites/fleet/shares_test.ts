import { assertEquals } from "@std/assert";
import { Blocks } from "../../../lib/base/model/blocks.ts";
import { decodeVerdicts, encodeVerdicts } from "../../../lib/core/protocol/verdicts.ts";
import {
  describeShares,
  healthWith,
  sharesAt,
  sharesOf,
  verdictsAt,
} from "../../../lib/sites/fleet/shares.ts";
import { toleratedProblems } from "../../../lib/sites/fleet/tolerated.ts";

const DEAD = { state: "failing", reason: "no backend answers" } as const;

Deno.test("shares: dead machines are an outage unless the pods are known to get everything", () => {
  const cases = [
    [100, false, false, "unchecked", "0% machines, 100% pods"],
    [99, false, false, "failing", "1% machines, 99% pods"],
    [100, false, true, "failing", "0% machines, 100% pods"],
    [100, true, false, "failing", "machines stand in for the pods' 100%"],
  ] as const;
  for (const [toCluster, machinesStandIn, isBlocked, state, text] of cases) {
    const shares = sharesOf(toCluster, { machinesStandIn, isBlocked });
    assertEquals([healthWith(shares, DEAD).state, describeShares(shares)], [state, text]);
  }
});

Deno.test("shares: a field of the notice says that the machines stand in, and its words do not", () => {
  const notice = { kind: "ServiceEntry", name: "shop/a", remedy: "wait" };
  const cases = [
    [{ ...notice, reason: "in other words", machinesStandIn: true }, true],
    [{ ...notice, reason: "the machines get all traffic" }, false],
  ];
  for (const [sent, expected] of cases) {
    const { altered } = decodeVerdicts(encodeVerdicts(Blocks.NONE.withAltered([sent])));
    const problems = toleratedProblems(altered.map((one) => ({ ...one, isAltered: true })));
    assertEquals(verdictsAt({ problems }, "shop/a").machinesStandIn, expected);
  }
});

Deno.test("shares: the ports of an absent site's entry show that its machines stand in", () => {
  const absent = { isConnected: false, problems: [] };
  const textAt = (share, name) =>
    describeShares(sharesAt(absent, "shop/a", share, [{ name, number: 80 }]));
  assertEquals(
    [textAt(50, "http"), textAt(50, "Outside-80"), textAt(0, "http")],
    ["machines stand in for the pods' 50%", "50% machines, 50% pods", "100% machines, 0% pods"],
  );
});
