import { manifestNameOf, MANIFESTS_DIR } from '@drover/protocol'
import type { HostReader } from '../host.ts'
import { absolutePath, joinPath } from '../path.ts'

const FOLDER = absolutePath(MANIFESTS_DIR)
/** Drover's manifests are smaller than this, so a larger file was written by someone else. */
const MAX_MANIFEST_BYTES = 1_048_576

/** One of Drover's manifests on this host. */
export type ManifestFile = { readonly name: string; readonly sha256: string; readonly text: string }

/** Reads Drover's files in this server's manifests folder. Empty on a host that isn't a server. */
export const readManifestFiles = async (host: HostReader): Promise<readonly ManifestFile[]> => {
  const found: ManifestFile[] = []
  for (const file of (await host.files.list(FOLDER)) ?? []) {
    const name = manifestNameOf(file)
    const path = joinPath(FOLDER, file)
    if (name === null) continue
    const [stat, sha256] = [await host.files.stat(path), await host.files.sha256(path)]
    if (stat === null || sha256 === null) continue
    const text = stat.bytes > MAX_MANIFEST_BYTES ? '' : ((await host.files.text(path)) ?? '')
    found.push({ name, sha256, text })
  }
  return found
}
