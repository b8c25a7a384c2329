import type { Firing, Time } from '@drover/protocol'
import { KEEPS } from '../core/schedule/firing-order.ts'
import { toTidy } from '../core/snapshots/to-tidy.ts'
import type { HostReader } from '../host/host.ts'
import { readClaim } from '../host/read/k3s-marks.ts'
import { readAsides } from '../host/read/asides.ts'
import { readAllSnapshots } from '../host/read/snapshots.ts'

const MINUTE = 60_000

/**
 * Returns the job that removes old pre-change snapshots and rollback copies, at most once a minute. Null if
 * nothing is old enough.
 */
export const tidyFiring = async (host: HostReader, now: Time): Promise<Firing | null> => {
  const claim = await readClaim(host)
  if (claim === null || claim === 'damaged') return null
  const [snapshots, asides] = await Promise.all([readAllSnapshots(host), readAsides(host, claim.incarnation)])
  const { snapshots: names, folders } = toTidy({ snapshots, asides, cluster: claim.cluster, ...KEEPS, now })
  return names.length + folders.length === 0
    ? null
    : { what: 'tidy', schedule: 'kept', at: Math.floor(now / MINUTE) * MINUTE }
}
