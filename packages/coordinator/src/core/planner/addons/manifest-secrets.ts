import {
  parseManifestHeader,
  type PlannerInput,
  renderManifest,
  type StepParams,
  textDigest,
} from '@drover/protocol'
import { hasSecretSyntax, pickRevisions, type SecretRevisions } from '@drover/protocol/secrets'
import { secretsOfManifest } from '@drover/protocol/spec'

type Params = StepParams<'manifests.set'>
type Manifest = { readonly text: string; readonly sha256: string; readonly secrets?: readonly string[] }

/**
 * Lists a manifest's named secrets and writes their revisions into its text, so that changing a secret
 * changes the file. The manifest is returned unchanged if a secret doesn't exist, as in a spec from a release
 * without named secrets.
 */
export const withSecrets = <T extends Manifest>(manifest: T, revisions: SecretRevisions = {}): T => {
  const { text } = manifest
  if (!hasSecretSyntax(text)) return manifest
  const secrets = secretsOfManifest(text)
  const watch = parseManifestHeader(text)
  if (watch === null || !secrets.every((name) => Object.hasOwn(revisions, name))) return manifest
  const notes = secrets.map((name) => `# secret ${name}, revision ${String(revisions[name])}\n`)
  // The first two lines are the header.
  const noted = renderManifest(watch, `${notes.join('')}${text.replace(/^.*\n.*\n/, '')}`)
  return { ...manifest, text: noted, sha256: textDigest(noted), secrets }
}

/**
 * Returns the files for the next step. The list ends with the first file that has secrets, so that the
 * secrets fit into one order.
 */
export const nextStepFiles = (
  { resolved }: PlannerInput,
  files: Params['files'],
): Pick<Params, 'files' | 'secrets'> => {
  const last = files.findIndex(({ secrets }) => secrets !== undefined)
  return last === -1
    ? { files }
    : {
        files: files.slice(0, last + 1),
        secrets: pickRevisions(resolved.secrets ?? {}, files[last]?.secrets ?? []),
      }
}
