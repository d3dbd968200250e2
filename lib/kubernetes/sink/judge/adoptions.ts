/**
 * An owner may declare an object that the cluster already has from kubectl or a tool like Helm. The
 * plan refuses it, for whichever cause it finds first. This replaces the text of such a refusal with
 * the commands that hand the object over. It changes no decision. No I/O.
 */
import {
  addressCommands,
  type Adoption,
  adoptionCommands,
  type ObjectEdit,
  RELEASE_STEP,
  REMOVE_METADATA,
} from "../../../base/model/adoption.ts";
import { type BlockCause, keyOf } from "../../../base/model/blocks.ts";
import { invitedSiteOf } from "../../../base/model/fleet.ts";
import { fullHost } from "../../../base/model/full_host.ts";
import { namespaceOf } from "../../../base/model/resource.ts";
import { listFirst } from "../../../base/util/text.ts";
import { ROUTE } from "../../../core/safety/stages/objects.ts";
import { SERVICE_ENTRY } from "../../../core/snapshot/instances.ts";
import { AdoptionRights, type MissingGrants } from "../../../sources/grants/adoption_rights.ts";
import { claimsOfResource } from "../../../sources/grants/claims.ts";
import { canonicalHost } from "../../../sources/grants/hosts.ts";
import { flagFor, refusalFor } from "../../../sources/grants/remedies.ts";
import type { ExistingHosts, SourceGrants } from "../../../sources/grants/rights.ts";
import { resourceNameOf } from "../../api/resources.ts";
import { hostConflict, nameConflict, RULES, type SinkProblem } from "../findings.ts";
import { KEEP_ANNOTATIONS } from "../live/managers.ts";
import {
  FIELD_MANAGER,
  isGone,
  type LiveObject,
  OWNER_KEY,
  ownerLabel,
  summarizeDesired,
} from "../live/objects.ts";
import type { ClusterPlan, PlanInput, Write } from "../plan/plan.ts";
import { addressEdit, addsAddress, DECLINE_ADDRESS } from "./added_addresses.ts";
import type { GrantsOf } from "./confinement.ts";

export interface AdoptionInput extends PlanInput {
  readonly grantsOf: GrantsOf | undefined;
  /** Set with `grantsOf`. */
  readonly existing: ExistingHosts | undefined;
}

/** A wanted object, and the hand-written ones that have its name or one of its hosts. */
interface Claim extends Write {
  readonly held: readonly LiveObject[];
}

type Advice = Pick<BlockCause, "reason" | "remedy" | "adoption">;

/** The rules of the findings that the advice replaces. */
const CONFLICTS: readonly string[] = [RULES.nameConflict, RULES.hostConflict, RULES.sharedHost]
  .map(({ id }) => id);

/** `input` has the objects as the owner has sent them, before its grants were applied. */
export function withAdoptions(plan: ClusterPlan, input: AdoptionInput): ClusterPlan {
  const claims = findClaims(plan, input);
  if (claims.length === 0) return plan;
  const advisor = new Advisor(claims, input);
  const advice = new Map(claims.map((claim) => [keyOf(claim), advisor.adviseOn(claim)]));
  const refused = plan.refused.map((write) => {
    const own = advice.get(keyOf(write));
    if (own === undefined || write.cause === undefined) return write;
    // A rule that can be handed over is no mere effect of its entry's refusal.
    const { causedBy: _causedBy, waitsFor: _waitsFor, ...cause } = write.cause;
    return { ...write, cause: { ...cause, ...own } };
  });
  const problems = plan.problems.map((one): SinkProblem => {
    const own = advice.get(keyOf({ kind: one.kind, name: one.subject ?? "" }));
    if (own === undefined || !CONFLICTS.includes(one.rule)) return one;
    const message = one.severity === "error" ? own.reason : one.message;
    return { ...one, message, hint: own.remedy };
  });
  return { ...plan, refused, problems };
}

function findClaims({ refused, problems }: ClusterPlan, input: AdoptionInput): Claim[] {
  const { desired, objects } = input;
  // Outside replicas, an entry is written beside another for its host, with only a warning.
  const sharing = problems
    .filter(({ rule, severity }) => rule === RULES.hostConflict.id && severity === "warning")
    .map(({ kind, subject = "" }) => ({ kind, name: subject, live: undefined }));
  return [...refused.filter(({ cause }) => cause), ...sharing].flatMap(({ kind, name, live }) => {
    const resource = desired.get(kind)?.get(name);
    if (resource === undefined || input.refused?.has(keyOf({ kind, name }))) return [];
    const { hosts, invalid, problem } = summarizeDesired(resource);
    if ((invalid ?? problem) !== undefined) return [];
    const gained = hosts.filter((host) => !live?.hosts.includes(host));
    const named = objects.get(kind, name);
    const others = [
      ...new Set([named ?? [], ...gained.map((host) => [...objects.find(host)])].flat()),
    ]
      .filter((one) => !isGone(one) && one.owner !== ownerLabel(input.owner));
    if (others.some(({ owner }) => owner !== undefined)) return [];
    const held = others.filter((one) => namespaceOf(one.name) === namespaceOf(name));
    return held.length === 0 ? [] : [{ kind, name, resource, live, held }];
  });
}

class Advisor {
  readonly #input: AdoptionInput;
  readonly #isOneOfMany: boolean;
  /** The names of the hand-written entries that the owner claims. */
  readonly #claimed: ReadonlySet<string>;
  /** The hosts of the owner's entries, as `namespace/host`. */
  readonly #declared = new Set<string>();
  readonly #rights = new Map<SourceGrants, AdoptionRights>();

  constructor(claims: readonly Claim[], input: AdoptionInput) {
    const entries = claims.filter(({ kind }) => kind === SERVICE_ENTRY);
    this.#input = input;
    this.#isOneOfMany = claims.length > 1;
    this.#claimed = new Set(entries.flatMap(({ held }) => held.map(({ name }) => name)));
    for (const entry of input.desired.get(SERVICE_ENTRY) ?? []) {
      for (const host of summarizeDesired(entry).hosts) {
        this.#declared.add(`${namespaceOf(entry.name)}/${host}`);
      }
    }
  }

  /** Returns undefined if the plan's own cause is the better advice. */
  adviseOn(claim: Claim): Advice | undefined {
    const { held, kind } = claim;
    const reason = this.#reasonFor(claim);
    if (held.some(({ manager }) => manager === "controller")) {
      const remedy = "use another name and host, because a controller owns that object";
      return { reason, remedy };
    }
    const dropped = held.flatMap((live) => this.#droppedHosts(claim, live));
    if (dropped.length > 0) {
      const hosts = summarizeDesired(claim.resource).hosts;
      if (!held.some((live) => live.hosts.some((host) => hosts.includes(host)))) return undefined;
      const remedy = `to take it over, also declare ${listFirst(dropped, 3)}, which it serves; ` +
        "otherwise use another name and host";
      return { reason, remedy };
    }
    const grants = this.#input.grantsOf?.(claim);
    const { violations = [], obstacle } = grants ? this.#missingGrants(claim, grants) : {};
    if (obstacle !== undefined) {
      return kind === SERVICE_ENTRY ? refusalFor(obstacle, grants!, violations) : undefined;
    }
    const edits = held.flatMap((live) => this.#editsFor(live));
    const addressEdits = this.#withoutAddress(claim).map(addressEdit);
    const steps = { edits, ...(addressEdits.length > 0 && { addressEdits }) };
    if (violations.length === 0) return { reason, ...this.#remedyFor(claim, steps) };
    const removal = violations.some(({ grant: [key] }) => key === "metadata")
      ? `; ${REMOVE_METADATA}`
      : "";
    const site = grants!.isInvited ? invitedSiteOf(grants!.source) : undefined;
    if (site !== undefined) {
      const grant = { site, flags: violations.map(({ grant }) => flagFor(grant)) };
      const { remedy, adoption } = this.#remedyFor(claim, { grant, ...steps });
      return { reason, remedy: remedy + removal, adoption };
    }
    // No command gives a grant to a source of `receive.from`.
    const setting =
      refusalFor({ ...violations[0]!, isHostLost: false }, grants!, violations).remedy;
    const { remedy } = this.#remedyFor(claim, steps);
    return { reason, remedy: `${setting}; then, ${remedy}${removal}` };
  }

  #reasonFor(claim: Claim): string {
    const named = claim.held.find(({ name }) => name === claim.name);
    if (named !== undefined) return nameConflict(named, this.#input.owner).message;
    const holder = claim.held[0]!;
    const host = summarizeDesired(claim.resource).hosts.find((one) => holder.hosts.includes(one))!;
    return hostConflict(claim, host, holder, true).message;
  }

  #remedyFor(claim: Claim, adoption: Adoption): Omit<Advice, "reason"> {
    const steps = adoptionCommands([adoption]).map((command) => `\`${command}\``);
    const manager = claim.held.find((live) => live.manager)?.manager;
    const labelling = steps.findIndex((step) => step.startsWith("`kubectl label"));
    if (manager && manager !== "controller") steps.splice(labelling, 0, RELEASE_STEP[manager]);
    const grants = this.#input.grantsOf?.(claim);
    const [addressing] = addressCommands([adoption]);
    if (addressing && !grants?.confined) steps.unshift(DECLINE_ADDRESS);
    const fleet = `pinnace fleet ${invitedSiteOf(grants?.source ?? this.#input.owner) ?? "SITE"}`;
    const hasFleet = this.#input.mayWrite !== undefined || grants !== undefined;
    const remedy = `to replace it with yours, hand it over: ${steps.join(", then ")}` +
      (addressing ? `; to give it an address instead of its ports, run \`${addressing}\`` : "") +
      (hasFleet && this.#isOneOfMany
        ? `; for all objects at once, see the end of \`${fleet}\``
        : "");
    return { remedy, adoption };
  }

  /** Returns the hosts that would lose their entry or rule with the hand-written object. */
  #droppedHosts({ kind, name, resource }: Claim, live: LiveObject): string[] {
    if (kind === SERVICE_ENTRY) {
      return live.hosts.filter((host) => !this.#declared.has(`${namespaceOf(name)}/${host}`));
    }
    const { hosts } = claimsOfResource(kind, resource, this.#input.clusterDomain);
    return this.#canonicalHostsOf(live).filter((host) => !hosts.includes(host));
  }

  #canonicalHostsOf({ name, hosts, ruledHosts }: LiveObject): string[] {
    const domain = this.#input.clusterDomain;
    const full = ruledHosts?.map((host) => fullHost(host, namespaceOf(name), domain)) ?? hosts;
    return full.map((host) => canonicalHost(host, domain));
  }

  /** Returns the hand-written entries to which the owner's version would add an address. */
  #withoutAddress({ resource, held }: Claim): LiveObject[] {
    return held.filter((live) => addsAddress(resource, live, this.#input.clusterDomain));
  }

  #missingGrants(claim: Claim, grants: SourceGrants): MissingGrants {
    const { kind, resource, held } = claim;
    const hosts = held.flatMap((live) => this.#canonicalHostsOf(live));
    const isUnchanged = held.some(({ digest }) => digest === summarizeDesired(resource).digest);
    return this.#rightsOf(grants).missingFor({
      claims: claimsOfResource(kind, resource, this.#input.clusterDomain),
      hasHost: (host) => isUnchanged || hosts.includes(host),
      keepsNoAddress: this.#withoutAddress(claim).length > 0,
    });
  }

  #rightsOf(grants: SourceGrants): AdoptionRights {
    const known = this.#rights.get(grants);
    if (known !== undefined) return known;
    const { desired, grantsOf, clusterDomain } = this.#input;
    const existing = this.#input.existing!;
    const wanted = [...desired].flatMap(([kind, collection]) =>
      [...collection].filter(({ name }) => grantsOf!({ kind, name }) === grants)
        .map((resource) => claimsOfResource(kind, resource, clusterDomain))
    );
    const rights = new AdoptionRights(wanted, grants, {
      ...existing,
      ownerOf: (holder) =>
        !holder.isService && this.#claimed.has(holder.name) ? "self" : existing.ownerOf(holder),
    });
    this.#rights.set(grants, rights);
    return rights;
  }

  /**
   * The names are those of the cluster's objects, which the API server has checked. Without
   * `--overwrite`, an outdated command fails for an object that has got another owner since.
   */
  #editsFor({ kind, name: key, manager }: LiveObject): ObjectEdit[] {
    const { desired, owner } = this.#input;
    const [namespace, name] = key.split("/") as [string, string];
    const scope = `-n ${namespace} ${resourceNameOf(kind)}`;
    // An entry that seems written by Pinnace, and is not wanted, is the old half of a rename.
    const asWritten = desired.get(kind)!.get(key) ? "" : ` --field-manager=${FIELD_MANAGER}`;
    const label = {
      action: `label ${scope}`,
      name,
      change: `${OWNER_KEY}=${ownerLabel(owner)}${asWritten}`,
      rank: kind === SERVICE_ENTRY ? 1 : kind === ROUTE ? 3 : 2,
    };
    if (manager === undefined || manager === "controller") return [label];
    const change = KEEP_ANNOTATIONS[manager].join(" ");
    return [{ action: `annotate --overwrite ${scope}`, name, change, rank: 0 }, label];
  }
}
