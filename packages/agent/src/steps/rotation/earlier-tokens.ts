import { serverTokenFingerprint } from '@drover/protocol/node'
import type { HostReader } from '../../host/host.ts'
import { readCredentialsMarker } from '../../host/read/k3s-markers.ts'
import { currentTokenFingerprint } from '../../host/read/snapshots.ts'

/**
 * Returns the fingerprints of all tokens that this server has used other than `next`, the one it is switching
 * to. They are kept because its older snapshots refer to them.
 */
export const earlierTokenFingerprints = async (
  host: HostReader,
  next: string,
): Promise<readonly string[]> => {
  const { earlier } = await readCredentialsMarker(host)
  const present = await currentTokenFingerprint(host)
  return [...new Set([...earlier, ...(present === '' ? [] : [present])])].filter(
    (fingerprint) => fingerprint !== serverTokenFingerprint(next),
  )
}
