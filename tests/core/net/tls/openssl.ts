/**
 * Runs the `openssl` command. The quick tests must not need it.
 *
 * @module
 */

/** Returns an `openssl ca` configuration for a folder. */
export function caConfig(folder: string): string {
  return `[ca]
default_ca=authority
[authority]
database=${folder}/index.txt
serial=${folder}/serial
new_certs_dir=${folder}
certificate=${folder}/ca.crt
private_key=${folder}/ca.key
default_md=sha256
policy=policy
unique_subject=no
[policy]
commonName=supplied
`;
}

/** Runs openssl; throws its output if it fails. */
export async function openssl(...args: string[]): Promise<void> {
  const command = new Deno.Command("openssl", { args, stdout: "null", stderr: "piped" });
  const { success, stderr } = await command.output();
  if (!success) throw new Error(`openssl ${args[0]}: ${new TextDecoder().decode(stderr)}`);
}
