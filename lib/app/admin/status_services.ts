/** Adds the services to the status. That takes time, so the other routes do without them. */
import type { Slices } from "../../base/util/slices.ts";
import { HealthSurvey, summarizeHealth } from "./health_survey.ts";
import { inputOf, type PageInput } from "./page_input.ts";
import { listServices } from "./service_list.ts";
import { judgeServices } from "./service_verdicts.ts";
import type { AdminSources } from "./sources.ts";

export async function inputWithServices(
  sources: AdminSources,
  query: PageInput["query"],
  slices: Slices,
): Promise<PageInput> {
  const input = await inputOf(sources, query, slices);
  const { status, snapshot, ailing, sliced } = input;
  if (snapshot === undefined) return input;
  const unnamed = new HealthSurvey(snapshot, input).countUnnamed(ailing);
  const serviceHealth = summarizeHealth(ailing, unnamed);
  const isIstiodMissing = sources.isIstiodMissing?.() ?? false;
  const verdicts = await sliced(judgeServices(snapshot, input));
  const services = await sliced(listServices(snapshot, input, verdicts, isIstiodMissing));
  return {
    ...input,
    verdicts,
    status: { ...status, ...(serviceHealth && { serviceHealth }), services },
  };
}
