import { tokenPrint } from '@drover/protocol/node'
import type { HostReader } from '../../host/host.ts'
import { readHeld } from '../../host/read/k3s-marks.ts'
import { presentPrint } from '../../host/read/snapshots.ts'

/**
 * Returns the fingerprints of a server's previous tokens, once it switches to `next`. Its older snapshots
 * still refer to them.
 */
export const earlierTokens = async (host: HostReader, next: string): Promise<readonly string[]> => {
  const { earlier } = await readHeld(host)
  const present = await presentPrint(host)
  return [...new Set([...earlier, ...(present === '' ? [] : [present])])].filter(
    (print) => print !== tokenPrint(next),
  )
}
