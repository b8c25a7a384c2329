import { MAX_MANIFEST_BYTES } from '@drover/protocol/backups'
import type { HostReader } from '../../host/host.ts'
import { archiveFileOf, isStoredReleaseIntact, listCopies, manifestFileOf } from './stored-copies.ts'
import type { StepModule } from '../shared/step.ts'

/** Leaves room for the list in a report of 64 KiB. */
const MAX_MANIFESTS_JSON_BYTES = 34_000

const readManifests = async (
  host: HostReader,
  copies: readonly string[],
): Promise<Record<string, string>> => {
  const manifests: Record<string, string> = {}
  for (const copy of copies) {
    const stat = await host.files.stat(manifestFileOf(copy))
    const isReadable = stat?.kind === 'file' && stat.bytes <= MAX_MANIFEST_BYTES
    const text = isReadable ? await host.files.text(manifestFileOf(copy)) : null
    const bytes = Buffer.byteLength(JSON.stringify({ ...manifests, [copy]: text }))
    if (text !== null && bytes <= MAX_MANIFESTS_JSON_BYTES) manifests[copy] = text
  }
  return manifests
}

export const copiesReadStep: StepModule<'copies.read'> = {
  check: () => Promise.resolve({ is: 'needed', message: 'the coordinator asks for the list' }),
  apply: () => Promise.resolve(null),
  verify: async (host, { params: { installation, manifests, challenges } }) => {
    const proofs: Record<string, string> = {}
    for (const { path, nonce } of challenges) {
      // An unreadable file gets no proof, so the coordinator stores that backup again.
      const proof = await host.files.sha256(archiveFileOf(path), nonce).catch(() => null)
      if (proof !== null) proofs[path] = proof
    }
    const list = await listCopies(host, installation)
    const isReleaseLost = challenges.length > 0 && !(await isStoredReleaseIntact(host))
    return {
      list: isReleaseLost ? { ...list, release: null } : list,
      manifests: await readManifests(host, manifests),
      proofs,
    }
  },
  undo: 'nothing-to-undo',
}
