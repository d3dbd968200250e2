/**
 * The remedies for a site that needs a new invitation. The `check` of every release recognizes them
 * by their first words.
 */

/** The source is a peer's text, and goes into a command that operators paste. */
const INVITED_SITE = /^spiffe:\/\/[\w.-]+\/edge\/(\w[\w.-]{0,62})$/;

export function inviteAgain(source: string | undefined): string {
  const site = INVITED_SITE.exec(source ?? "")?.[1] ?? "SITE";
  return `get a new token with \`pinnace invite ${site} --namespace NAME\` ` +
    "for `pinnace join --force TOKEN`";
}

/** A new invitation would work, but must be carried to every site, and its grants typed again. */
export function restoreOrInvite(source: string | undefined): string {
  return "if the receiver lost its records, restore a backup (`sites/` in its store, or the " +
    `replicas' ConfigMaps); only if there is none, ${inviteAgain(source)}`;
}
