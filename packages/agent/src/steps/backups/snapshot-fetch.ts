import { DroverError } from '@drover/protocol'
import * as z from 'zod'
import { renderSnapshotMeta } from '../../core/snapshots/meta.ts'
import { describeSpaceShortage, MIB } from '../../core/disk-space.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { HOST_PATHS, readClaimFile } from '../../host/read/k3s-markers.ts'
import {
  currentTokenFingerprint,
  isSnapshotIntact,
  readCompleteSnapshot,
  snapshotDamageMarker,
  snapshotFile,
  snapshotFolder,
  snapshotMetaFile,
} from '../../host/read/snapshots.ts'
import { bytesToRestore } from '../restore/server-state.ts'
import {
  blocked,
  type BlockedCheck,
  type StepCheckResult,
  type StepContext,
  type StepModule,
} from '../shared/step.ts'
import { backupPathOf, downloadWithTicket } from './ticket-requests.ts'
import { removeSnapshot } from './snapshots.ts'

type Context = StepContext<'snapshot.fetch'>

const RESERVE_BYTES = 64 * MIB

const hasIntactSnapshot = async (host: HostReader, { params: { snapshot } }: Context): Promise<boolean> =>
  (await readCompleteSnapshot(host, snapshot.name))?.sha256 === snapshot.sha256 &&
  (await isSnapshotIntact(host, snapshot))

/**
 * Refuses a snapshot that couldn't be restored on this host. On a k3s agent, the space for the restored data
 * is checked too, because the agent is taken down next. An agent has no server token yet, so the coordinator
 * checks the snapshot's token instead.
 */
const checkPreconditions = async (
  host: HostReader,
  { params: { snapshot, onAgent } }: Context,
): Promise<BlockedCheck | null> => {
  const claim = await readClaimFile(host)
  if (claim === null || claim === 'damaged')
    return blocked('order.claim', `claim.json is ${claim ?? 'missing'}`)
  if (claim.cluster !== snapshot.cluster)
    return blocked('order.claim', `this host belongs to cluster ${claim.cluster}`)
  if (onAgent !== true && (await currentTokenFingerprint(host)) !== snapshot.token)
    return blocked(
      'snapshot.token',
      `snapshot ${snapshot.name} needs token ${snapshot.token}, but this host has another one`,
    )
  const space = describeSpaceShortage(HOST_PATHS.snapshots, {
    free: await host.files.freeBytes(HOST_PATHS.snapshots),
    need: snapshot.bytes + RESERVE_BYTES + (onAgent === true ? bytesToRestore(snapshot) : 0),
  })
  return space === null ? null : blocked('step.space', space)
}

const check = async (host: HostReader, context: Context): Promise<StepCheckResult> => {
  const { name, sha256 } = context.params.snapshot
  if (await hasIntactSnapshot(host, context)) return { is: 'satisfied', message: 'it already exists' }
  const other = await readCompleteSnapshot(host, name)
  if (other !== null && other.sha256 !== sha256)
    return blocked('snapshot.exists', `this host has a different snapshot ${name}`)
  const fault = await checkPreconditions(host, context)
  if (fault !== null) return fault
  return (await host.files.has(snapshotFolder(name)))
    ? { is: 'partial', message: 'it is incomplete' }
    : { is: 'needed', message: "it doesn't exist yet" }
}

/** meta.json marks the snapshot as complete, so it is written last, after the hash is verified. */
const apply = async (host: HostWriter, context: Context): Promise<null> => {
  const { snapshot } = context.params
  await host.files.remove(snapshotMetaFile(snapshot.name))
  await host.files.remove(snapshotDamageMarker(snapshot.name))
  await host.files.makeFolder(HOST_PATHS.snapshots, 0o700)
  await host.files.makeFolder(snapshotFolder(snapshot.name), 0o700)
  context.reportProgress('downloading the backup')
  const path = `${backupPathOf(snapshot)}/file`
  const got = await downloadWithTicket(host, context, {
    path,
    to: snapshotFile(snapshot),
    maxBytes: snapshot.bytes,
  })
  if (got.sha256 !== snapshot.sha256)
    throw new DroverError('copy.damaged', `the download isn't snapshot ${snapshot.name}`, {
      evidence: `wanted ${snapshot.sha256}\ngot    ${got.sha256}`,
    })
  await host.files.write(snapshotMetaFile(snapshot.name), renderSnapshotMeta(snapshot), 0o600)
  return null
}

const NotesSchema = z.strictObject({ root: z.boolean() })

/**
 * Downloads a snapshot from its backup on the coordinator. A directory only counts as a snapshot once it has
 * a meta.json.
 */
export const snapshotFetchStep: StepModule<'snapshot.fetch'> = {
  check,
  note: async (host) => ({ root: await host.files.has(HOST_PATHS.snapshots) }),
  apply,
  verify: async (host, context) => {
    if (await hasIntactSnapshot(host, context)) return { bytes: context.params.snapshot.bytes }
    throw new DroverError(
      'snapshot.damaged',
      `${snapshotFile(context.params.snapshot)} isn't the snapshot that was downloaded`,
    )
  },
  // Deletes the snapshot's directory, even if it existed before the step: it was incomplete then and held
  // nothing usable.
  undo: async (host, { params }, notes) => {
    const { root } = NotesSchema.parse(notes)
    await removeSnapshot(host, params.snapshot.name)
    if (!root) await host.files.removeEmpty(HOST_PATHS.snapshots)
  },
}
