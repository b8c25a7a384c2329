import { K3S_LAYOUT, k3sUnitOf, redactSecrets, type ReportedFacts, type Role } from '@drover/protocol'
import { isRunningK3sUpToDate, type K3sStartRecord } from '../../core/k3s/install/markers.ts'
import { isNewerThanDatastoreError } from '../../core/k3s/start-faults.ts'
import { lastFatalLine } from '../../core/k3s/log-lines.ts'
import type { HostReader } from '../../host/host.ts'
import type { UnitState } from '../../host/units.ts'
import { DATASTORE_PATHS, readDatastoreKind } from '../../host/read/datastore.ts'
import {
  HOST_PATHS,
  k3sSettingsDigests,
  readClaim,
  readK3sStartRecord,
  unitFileOf,
} from '../../host/read/k3s-markers.ts'
import { absolutePath } from '../../host/path.ts'
import { isK3sUp } from '../../host/read/services.ts'
import type { FactReader } from './reader.ts'
import { type BinaryInspector, inspectBinary, readBinaryOnDisk } from '../../host/read/k3s-binary.ts'

/** Creates the reader of the k3s binary's real version and hash, which is null where Drover installed none. */
export const createK3sBinaryReader =
  (inspect: BinaryInspector): FactReader<'binary'> =>
  async (host) =>
    (await readBinaryOnDisk(host, inspect)).binary

export const readK3sBinaryFact: FactReader<'binary'> = createK3sBinaryReader(inspectBinary)

type K3sFact = NonNullable<ReportedFacts['k3s']>

/** Returns the k3s role whose unit file exists, or null if there is none. */
export const readK3sRole = async (host: HostReader): Promise<Role | null> => {
  for (const role of ['server', 'agent'] as const) {
    if (await host.files.has(unitFileOf(role))) return role
  }
  return null
}

/** The files that show a member's role once its unit file is gone. Uninstalling k3s removes all of them. */
const ROLE_TRACES = [
  ['server', HOST_PATHS.serverToken],
  ['server', DATASTORE_PATHS.sqlite],
  ['server', DATASTORE_PATHS.wal],
  ['agent', HOST_PATHS.agentToken],
  ['agent', absolutePath(`${K3S_LAYOUT.data}/agent/kubelet.kubeconfig`)],
] as const

/** Returns the k3s role of a cluster member, even if its unit file was deleted. Null if k3s is uninstalled. */
export const readMemberRole = async (host: HostReader): Promise<Role | null> => {
  const byUnit = await readK3sRole(host)
  if (byUnit !== null) return byUnit
  for (const [role, path] of ROLE_TRACES) if (await host.files.has(path)) return role
  return null
}

const STATES: Readonly<Record<string, K3sFact['state']>> = {
  active: 'active',
  reloading: 'active',
  activating: 'starting',
  failed: 'failed',
}

const readState = async (host: HostReader, role: Role, unit: UnitState): Promise<K3sFact['state']> =>
  (await isK3sUp(host, role, unit)) ? 'active' : (STATES[unit.active] ?? 'stopped')

const readDatastore = async (
  host: HostReader,
  role: Role,
  incarnation: number,
): Promise<Pick<K3sFact, 'datastore'>> => {
  const datastore = role === 'agent' ? null : await readDatastoreKind(host, incarnation)
  return datastore === null ? {} : { datastore }
}

/**
 * Returns what k3s was last started with: its version, its number of certificate rotations and, on a k3s
 * agent, the revision of the settings inherited from the servers.
 */
const lastStartFactsOf = (
  role: Role,
  started: K3sStartRecord | null,
): Pick<K3sFact, 'runs' | 'shared' | 'certificates'> => ({
  ...(started?.version === undefined ? {} : { runs: started.version }),
  ...(role === 'agent' ? { shared: started?.shared ?? 0 } : {}),
  certificates: started?.certificates ?? 0,
})

const hasExited = (state: K3sFact['state'], { restarts }: UnitState): boolean =>
  state === 'failed' || (state === 'starting' && restarts > 0)

/**
 * Creates the reader of the Drover-managed k3s's state, which is null if the host belongs to no cluster or
 * k3s is uninstalled.
 */
export const createK3sReader =
  (readBinary: FactReader<'binary'>): FactReader<'k3s'> =>
  async (host) => {
    const [claim, role] = await Promise.all([readClaim(host), readMemberRole(host)])
    if (claim === null || role === null) return null
    const binary = (await readBinary(host))?.sha256 ?? null
    const [unit, started, settings] = await Promise.all([
      host.units.state(k3sUnitOf(role)),
      readK3sStartRecord(host),
      k3sSettingsDigests(host, role),
    ])
    const observed = await readState(host, role, unit)
    // Only read the log if k3s has exited since it was started, because otherwise there is no fatal line.
    const lastFatal = hasExited(observed, unit) ? await readFatal(host, role) : null
    return {
      role,
      // After a "newer than datastore" error, report k3s as failed, because it restarts forever until a step
      // fixes the files.
      state: isNewerThanDatastoreError(lastFatal) ? 'failed' : observed,
      wasActive: await host.files.has(HOST_PATHS.wasActive),
      current: isRunningK3sUpToDate(started, { binary, ...settings, invocation: unit.invocation }),
      incarnation: claim.incarnation,
      ...lastStartFactsOf(role, started),
      ...(await readDatastore(host, role, claim.incarnation)),
      ...(observed === 'active' && !unit.enabled ? { disabled: true } : {}),
      restarts: unit.restarts,
      lastFatal,
    }
  }

export const readK3sFact: FactReader<'k3s'> = createK3sReader(readK3sBinaryFact)

const readFatal = async (host: HostReader, role: Role): Promise<string | null> =>
  lastFatalLine(redactSecrets((await host.units.log(k3sUnitOf(role), '')).lines.join('\n'), []))
