/**
 * Suggests, for `pinnace check`, what a mistyped Nacos namespace or group should be. Nacos answers
 * such a name with an empty list, so the existing names come from its admin API, if the user may
 * read that.
 */
import { isMapping } from "../../../base/util/is_mapping.ts";
import { nearest } from "../../../base/util/nearest.ts";
import { listFirst } from "../../../base/util/text.ts";
import { type CheckStep, warning } from "../../../core/plugin/diagnosis/step.ts";
import type { ConnectionOptions } from "./connection.ts";
import { DEFAULT_NAMESPACE } from "./keys.ts";
import { callHttp } from "./login.ts";
import type { Naming } from "./naming.ts";
import type { Body } from "./payload.ts";
import type { NacosTarget } from "./targets.ts";

/** The groups are taken from this many services. */
const SAMPLE = 500;

/** Returns a warning for each of the empty `groups`, or one for their namespace. */
export async function explainEmpty(
  target: NacosTarget,
  { namespace, login }: Naming,
  groups: readonly string[],
  options: ConnectionOptions,
): Promise<readonly CheckStep[]> {
  if (groups.length === 0) return [];
  const accessToken = await login.token();
  const request = { method: "GET", headers: accessToken === undefined ? {} : { accessToken } };
  /** Tries the path of 3.x, then that of 2.x. */
  const read = async (...paths: readonly string[]) => {
    for (const path of paths) {
      const answer = await callHttp(target, path, request, options).catch(() => undefined);
      const items = answer?.body && itemsOf(answer.body);
      if (items !== undefined || answer === undefined) return items;
    }
  };
  const query = new URLSearchParams({ namespaceId: namespace, pageNo: "1", pageSize: `${SAMPLE}` });
  const [namespaces, services = []] = await Promise.all([
    read("v3/admin/core/namespace/list", "v1/console/namespaces"),
    read(`v3/admin/ns/service/list?${query}`, `v1/ns/catalog/services?${query}`),
  ]);
  const used = [...new Set(services.map(({ groupName }) => String(groupName)))].sort();
  // Clients can register in a namespace that was never created, so services settle the question.
  const unknown = used.length === 0 && namespaces && unknownNamespace(namespace, namespaces);
  return unknown ? [unknown] : groups.map((group) => emptyGroup(namespace, group, used));
}

function itemsOf({ data, serviceList }: Body): readonly Body[] | undefined {
  const items = serviceList ?? (isMapping(data) ? data.pageItems : data);
  return Array.isArray(items) ? items.filter(isMapping) : undefined;
}

function unknownNamespace(id: string, namespaces: readonly Body[]): CheckStep | undefined {
  // Nacos 2.x gives the default namespace an empty ID here.
  const idOf = ({ namespace }: Body) => String(namespace || DEFAULT_NAMESPACE);
  const ids = namespaces.map(idOf);
  if (ids.includes(id)) return undefined;
  const named = namespaces.find(({ namespaceShowName }) => namespaceShowName === id);
  const remedy = named === undefined
    ? suggest("nacosNamespaces", id, ids)
    : `that is a display name: write its ID, ${idOf(named)}, in \`nacosNamespaces\``;
  return warning("namespace", `Nacos has no namespace with the ID ${id}`, remedy);
}

function emptyGroup(namespace: string, group: string, used: readonly string[]): CheckStep {
  const remedy = used.length > 0
    ? suggest("groups", group, used)
    : "check `groups`, and that `nacosNamespaces` has the namespace's ID, not its display name";
  const detail = `the group ${group} of the namespace ${namespace} has no services`;
  return warning("group", detail, remedy);
}

function suggest(key: string, word: string, existing: readonly string[]): string {
  const closest = nearest(word, existing);
  return closest === undefined
    ? `correct \`${key}\`; Nacos has ${listFirst(existing, 8)}`
    : `did you mean ${closest} in \`${key}\`?`;
}
