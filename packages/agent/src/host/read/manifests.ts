import { manifestNameOf, manifestPath, MANIFESTS_DIR, textDigest } from '@drover/protocol'
import type { SecretRevisions } from '@drover/protocol/secrets'
import { isSecretManifest, parseSecretManifest } from '../../core/k3s/secret-manifest.ts'
import type { HostReader } from '../host.ts'
import { absolutePath } from '../path.ts'

/** Drover's manifests are smaller than this, so a larger file was written by someone else. */
const MAX_MANIFEST_BYTES = 4_194_304

/**
 * One of Drover's manifests on this host. `text` and `sha256` have references in place of named secrets.
 * `checksum` is the hash of the bytes that k3s reads, and must not be reported.
 */
export type ManifestFile = {
  readonly name: string
  readonly sha256: string
  readonly text: string
  readonly checksum: string
  readonly secrets?: SecretRevisions
}

export const readManifestFile = async (host: HostReader, name: string): Promise<ManifestFile | null> => {
  const path = absolutePath(manifestPath(name))
  const stat = await host.files.stat(path)
  const checksum = await host.files.sha256(path)
  if (stat === null || checksum === null) return null
  const bytes = stat.bytes > MAX_MANIFEST_BYTES ? null : await host.files.read(path, MAX_MANIFEST_BYTES)
  const text = new TextDecoder().decode(bytes ?? undefined)
  if (!isSecretManifest(text)) return { name, sha256: checksum, text, checksum }
  const { template = '', secrets } = parseSecretManifest(text) ?? {}
  return { name, sha256: textDigest(template), text: template, checksum, ...(secrets && { secrets }) }
}

/** Reads Drover's files in this server's manifests folder. Empty on a host that isn't a server. */
export const readManifestFiles = async (host: HostReader): Promise<readonly ManifestFile[]> => {
  const found: ManifestFile[] = []
  for (const entry of (await host.files.list(absolutePath(MANIFESTS_DIR))) ?? []) {
    const name = manifestNameOf(entry)
    const file = name === null ? null : await readManifestFile(host, name)
    if (file !== null) found.push(file)
  }
  return found
}
