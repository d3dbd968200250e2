/** The remedies for a site that needs a new invitation. */
import { REFUSAL_PHRASES } from "../../base/model/wire_phrases.ts";

/** The source is a peer's text, and goes into a command that operators paste. */
const INVITED_SITE = /^spiffe:\/\/[\w.-]+\/edge\/(\w[\w.-]{0,62})$/;

export function inviteAgain(source: string | undefined): string {
  const site = INVITED_SITE.exec(source ?? "")?.[1] ?? "SITE";
  return `${REFUSAL_PHRASES.newToken} with \`pinnace invite ${site} --namespace NAME\` ` +
    "for `pinnace join --force TOKEN`";
}

/** A new invitation would work, but must be carried to every site, and its grants typed again. */
export function restoreOrInvite(source: string | undefined): string {
  return `${REFUSAL_PHRASES.lostRecords}, restore a backup (\`sites/\` in its store, or the ` +
    `replicas' ConfigMaps); only if there is none, ${inviteAgain(source)}`;
}
