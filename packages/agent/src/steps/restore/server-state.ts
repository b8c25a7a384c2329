import { type ClusterClaim, type Datastore, k3sUnitOf, type Snapshot } from '@drover/protocol'
import * as z from 'zod'
import { renderStateFile } from '../../core/k3s/install/markers.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { HOST_PATHS } from '../../host/read/k3s-markers.ts'
import { isUnitStopped } from '../../host/units.ts'
import { poll } from '../../host/poll.ts'
import type { AbsolutePath } from '../../host/path.ts'
import { DATASTORE_PATHS } from '../../host/read/datastore.ts'
import { MIB } from '../../core/disk-space.ts'
import { stopTemporaryContainerd } from './stop-containers.ts'

const UNIT = k3sUnitOf('server')

/**
 * What undo needs after a step has changed a server's data: the k3s unit's state, the cluster membership
 * record (claim), and whether a datastore existed.
 */
export const ServerUndoStateSchema = z.strictObject({
  active: z.boolean(),
  enabled: z.boolean(),
  claim: z.string().nullable(),
  db: z.boolean(),
  /** Whether k3s had ever been up. Records from older agents lack this field, which then means true. */
  wasActive: z.boolean().optional(),
})
export type ServerUndoState = z.infer<typeof ServerUndoStateSchema>

/** Stops and disables the server, so that k3s can't start without a datastore after a power cut. */
export const stopAndDisableServer = async (host: HostWriter): Promise<void> => {
  const unit = await host.units.state(UNIT)
  if (unit.enabled) await host.units.disable(UNIT)
  if (!isUnitStopped(unit)) await host.units.stop(UNIT)
}

type CompleteServerState = {
  readonly [K in keyof ServerUndoState]-?: Exclude<ServerUndoState[K], undefined>
}

/**
 * Captures the state of the k3s unit and the host's cluster membership record (claim), for undo. `db` says
 * whether a datastore exists.
 */
export const readServerUndoState = async (host: HostReader): Promise<CompleteServerState> => {
  const unit = await host.units.state(UNIT)
  return {
    active: !isUnitStopped(unit),
    enabled: unit.enabled,
    claim: await host.files.text(HOST_PATHS.claim),
    db: await host.files.has(DATASTORE_PATHS.folder),
    wasActive: await host.files.has(HOST_PATHS.wasActive),
  }
}

/**
 * Writes the host's cluster membership record (claim). Call it last in a restore step, because its new
 * restore generation marks the step as done.
 */
export const writeClaim = (host: HostWriter, claim: ClusterClaim): Promise<void> =>
  host.files.write(HOST_PATHS.claim, renderStateFile(claim), 0o644)

const MAX_POLLS = 60

const restoreMarkers = async (host: HostWriter, before: ServerUndoState): Promise<void> => {
  if (before.claim !== null && (await host.files.text(HOST_PATHS.claim)) !== before.claim)
    await host.files.write(HOST_PATHS.claim, before.claim, 0o644)
  if (before.wasActive === false) await host.files.remove(HOST_PATHS.wasActive)
  else if (!(await host.files.has(HOST_PATHS.wasActive)))
    await host.files.write(HOST_PATHS.wasActive, '', 0o644)
}

/**
 * Restores the host's cluster membership record (claim) and the k3s unit's state. If k3s was running, starts
 * it and waits up to a minute for it.
 */
export const applyServerUndoState = async (
  host: HostWriter,
  before: ServerUndoState,
  reportProgress: (detail: string) => void,
): Promise<void> => {
  await stopTemporaryContainerd(host)
  await restoreMarkers(host, before)
  const unit = await host.units.state(UNIT)
  if (before.enabled && !unit.enabled) await host.units.enable(UNIT)
  if (!before.active || !isUnitStopped(unit)) return
  reportProgress('starting k3s again with the data it had')
  await host.units.start(UNIT)
  await poll(
    host,
    { intervalMs: 1000, retries: MAX_POLLS },
    async () => (await host.units.state(UNIT)).active === 'active',
  )
}

/**
 * Moves the datastore to its rollback copy. If that copy already exists, the current data is from an
 * interrupted restore and is deleted instead.
 */
export const clearDatastore = async (host: HostWriter, rollbackDir: AbsolutePath): Promise<void> => {
  if (await host.files.has(rollbackDir)) await host.files.removeTree(DATASTORE_PATHS.folder)
  else if (await host.files.has(DATASTORE_PATHS.folder))
    await host.files.rename(DATASTORE_PATHS.folder, rollbackDir)
}

/** etcd preallocates its write-ahead log: two files of 64 MB. */
const RESTORE_RESERVE_BYTES: Readonly<Record<Datastore, number>> = { sqlite: 64 * MIB, etcd: 192 * MIB }

/** The free disk space that restoring a snapshot needs. */
export const bytesToRestore = ({ bytes, datastore }: Snapshot): number =>
  bytes + RESTORE_RESERVE_BYTES[datastore]
