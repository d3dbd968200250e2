/** The remedies for a site that needs a new invitation. */
import { REFUSAL_PHRASES } from "../../base/model/wire_phrases.ts";
import { invitedSiteOf } from "../../base/model/fleet.ts";

/** No invited site has a longer name. */
const MAX_NAME = 63;

export function inviteAgain(source: string | undefined): string {
  const name = invitedSiteOf(source);
  const site = name !== undefined && name.length <= MAX_NAME ? name : "SITE";
  return `${REFUSAL_PHRASES.newToken} with \`pinnace invite ${site} --namespace NAME\` ` +
    "for `pinnace join --force TOKEN`";
}

/** A new invitation would work, but must be carried to every site, and its grants typed again. */
export function restoreOrInvite(source: string | undefined): string {
  return `${REFUSAL_PHRASES.lostRecords}, restore a backup (\`sites/\` in its store, or the ` +
    `replicas' ConfigMaps); only if there is none, ${inviteAgain(source)}`;
}
