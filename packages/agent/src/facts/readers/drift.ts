import type { HostDrift, Role } from '@drover/protocol'
import type { HostReader } from '../../host/host.ts'
import { readChangedFiles } from '../../host/read/changed-files.ts'
import { DATASTORE_PATHS, readDatastoreKind } from '../../host/read/datastore.ts'
import { type BinaryInspector, mayHaveRunBinary, readBinaryOnDisk } from '../../host/read/k3s-binary.ts'
import { HOST_PATHS, readClaim } from '../../host/read/k3s-markers.ts'
import { readMemberRole } from './k3s.ts'
import type { FactReader } from './reader.ts'

/** Within this time after k3s starts, every health check has run again and the host's Node has been reported. */
const RECENT_START_MS = 60_000

const readLostDatastore = async (
  host: HostReader,
  role: Role | null,
  incarnation: number,
): Promise<Pick<HostDrift, 'datastore'>> => {
  if (role === 'agent' || !(await host.files.has(HOST_PATHS.wasActive))) return {}
  if ((await readDatastoreKind(host, incarnation)) !== null) return {}
  return { datastore: (await host.files.has(DATASTORE_PATHS.etcd)) ? 'partial' : 'missing' }
}

/**
 * Reports whether k3s started recently. Drover writes the `started` file when it starts k3s, and the unit
 * touches the `wasActive` file when k3s is up.
 */
const readStartAge = async (host: HostReader, now: number): Promise<Pick<HostDrift, 'start'>> => {
  const stats = await Promise.all(
    [HOST_PATHS.started, HOST_PATHS.wasActive].map((path) => host.files.stat(path)),
  )
  const isRecent = stats.some((stat) => stat !== null && Math.abs(now - stat.modifiedMs) < RECENT_START_MS)
  return { start: isRecent ? 'recent' : 'old' }
}

/**
 * Creates the reader of what was changed outside Drover. Without a clock, it doesn't report how long ago k3s
 * started.
 */
export const createDriftReader =
  (inspect: BinaryInspector, now?: () => number): FactReader<'drift'> =>
  async (host) => {
    const claim = await readClaim(host)
    if (claim === null) return {}
    const [role, { isChanged }] = await Promise.all([readMemberRole(host), readBinaryOnDisk(host, inspect)])
    const files = role === null ? [HOST_PATHS.dropIn] : await readChangedFiles(host, role)
    return {
      ...(isChanged ? { binary: { hasRun: await mayHaveRunBinary(host) } } : {}),
      ...(files.length === 0 ? {} : { files: files.slice(0, 8).map((path) => path.slice(-200)) }),
      ...(await readLostDatastore(host, role, claim.incarnation)),
      ...(now === undefined ? {} : await readStartAge(host, now())),
    }
  }
