import { compareK3sVersions, DroverError, k3sUnitOf, type Snapshot } from '@drover/protocol'
import { describeSpaceShortage } from '../../core/disk-space.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { HOST_PATHS, readK3sInstallRecord, unitFileOf } from '../../host/read/k3s-markers.ts'
import { type AbsolutePath, joinPath } from '../../host/path.ts'
import { isUnitStopped } from '../../host/units.ts'
import { DATASTORE_PATHS, K3S_SERVER_FOLDER, rollbackCopyPath } from '../../host/read/datastore.ts'
import { currentTokenFingerprint, readSnapshot, snapshotFile } from '../../host/read/snapshots.ts'
import { matchClaim, matchClaimOrEarlier } from '../preconditions/claim.ts'
import { restoreRollbackCopy } from '../restore/bootstrap-files.ts'
import { hasClusterResetUnit, removeClusterResetUnits, resetCluster } from '../restore/cluster-reset.ts'
import { hideEarlierFolders, uncoverFolders } from '../restore/hide-folders.ts'
import { holdRestoredWork, readHeldWork } from '../restore/hold-work.ts'
import { checkRestoreFromLog, restoreFromLog } from '../restore/restore-from-log.ts'
import {
  applyServerUndoState,
  bytesToRestore,
  readServerUndoState,
  ServerUndoStateSchema,
  stopAndDisableServer,
  writeClaim,
} from '../restore/server-state.ts'
import { isRestoredDbUntouched, restoreSqliteSnapshot, restoreStagingDir } from '../restore/restore-sqlite.ts'
import { forgetSnapshotWorkloads, recordSnapshotWorkloads } from '../restore/record-workloads.ts'
import { stopContainers } from '../restore/stop-containers.ts'
import { readWithoutRevokedUsers } from '../restore/without-revoked-users.ts'
import {
  blocked,
  type BlockedCheck,
  type StepCheckResult,
  type StepContext,
  type StepModule,
} from '../shared/step.ts'

type Context = StepContext<'k3s.restore'>

const UNIT = k3sUnitOf('server')

/** The directory that keeps the data from before the restore. */
const rollbackDirOf = ({ params }: Context): AbsolutePath => rollbackCopyPath(params.incarnation)

/**
 * Returns null if this host still needs the restore. Otherwise returns the check result: blocked, as on any
 * host but the first server, or already restored. A host counts as restored once its membership record
 * (claim) has the new restore generation, which is written only after the snapshot is in place.
 */
const checkClaim = async (host: HostReader, context: Context): Promise<StepCheckResult | null> => {
  const { params, order } = context
  const claim = await matchClaimOrEarlier(host, params)
  if (typeof claim === 'string') return blocked('order.claim', claim)
  if (params.seed !== order.audience) return blocked('k3s.seed', `the first server is ${params.seed}`)
  if (claim.incarnation === params.incarnation)
    return {
      is: (await hasClusterResetUnit(host, context)) ? 'partial' : 'satisfied',
      message: `this host has generation ${String(claim.incarnation)} of the cluster data`,
    }
  const isServer = await host.files.has(unitFileOf('server'))
  return isServer ? null : blocked('snapshot.none', "this host isn't a server")
}

const orNone = (text: string): string => (text === '' ? 'none' : text)

/**
 * True if the snapshot was taken by a newer k3s than the installed one, or none is installed. A snapshot of
 * unknown version is accepted.
 */
const isNewer = (taken: string, installed: string): boolean =>
  installed === '' || (/^v\d/.test(taken) && compareK3sVersions(taken, installed) > 0)

/** Returns why the installed k3s can't start from the snapshot, or null. */
const checkK3sCompatibility = async (
  host: HostReader,
  { params }: Context,
  snapshot: Snapshot,
): Promise<BlockedCheck | null> => {
  const { name } = snapshot
  if (snapshot.cluster !== params.cluster)
    return blocked('snapshot.cluster', `snapshot ${name} belongs to cluster ${snapshot.cluster}`)
  const token = await currentTokenFingerprint(host)
  if (snapshot.token !== token)
    return blocked(
      'snapshot.token',
      `snapshot ${name} needs token ${snapshot.token}, but this host has ${orNone(token)}`,
    )
  const installed = (await readK3sInstallRecord(host))?.version ?? ''
  return isNewer(snapshot.version, installed)
    ? blocked(
        'snapshot.version',
        `snapshot ${name} was taken by k3s ${snapshot.version}, but this host has ${orNone(installed)}`,
      )
    : null
}

const checkSnapshotFile = async (
  host: HostReader,
  { params }: Context,
  snapshot: Snapshot,
): Promise<BlockedCheck | null> => {
  const { name, sha256, datastore } = snapshot
  if (datastore !== params.datastore)
    return blocked(
      'snapshot.datastore',
      `snapshot ${name} has ${datastore} data, but the cluster is on ${params.datastore}`,
    )
  if (sha256 !== params.sha256) return blocked('snapshot.damaged', `snapshot ${name} isn't the requested one`)
  const found = await host.files.sha256(snapshotFile(snapshot))
  return found === sha256
    ? null
    : blocked(
        'snapshot.damaged',
        `${snapshotFile(snapshot)} isn't the file that was taken: its SHA-256 is ${orNone(found ?? '')}`,
      )
}

const checkPreconditions = async (host: HostReader, context: Context): Promise<BlockedCheck | null> => {
  const { snapshot: name } = context.params
  if (name === undefined) return checkRestoreFromLog(host, context)
  const snapshot = await readSnapshot(host, name)
  if (snapshot === null) return blocked('snapshot.unknown', `this host has no complete snapshot ${name}`)
  const fault =
    (await checkK3sCompatibility(host, context, snapshot)) ??
    (await checkSnapshotFile(host, context, snapshot))
  if (fault !== null || (await isBegun(host, context))) return fault
  const space = describeSpaceShortage(K3S_SERVER_FOLDER, {
    free: await host.files.freeBytes(DATASTORE_PATHS.folder),
    // etcd's file is edited by writing it again.
    need: bytesToRestore(snapshot) + (snapshot.datastore === 'etcd' ? snapshot.bytes : 0),
  })
  return space === null ? null : blocked('step.space', space)
}

const isBegun = async (host: HostReader, context: Context): Promise<boolean> =>
  (await host.files.has(rollbackDirOf(context))) || (await host.files.has(restoreStagingDir(context)))

const check = async (host: HostReader, context: Context): Promise<StepCheckResult> => {
  const found = (await checkClaim(host, context)) ?? (await checkPreconditions(host, context))
  if (found !== null) return found
  return (await isBegun(host, context))
    ? { is: 'partial', message: 'it was started but not finished' }
    : { is: 'needed', message: 'the snapshot is complete and fits' }
}

/**
 * True if the host's membership record (claim) has the new restore generation, which means that the restored
 * data is in place.
 */
const hasNewClaim = async (host: HostReader, { params }: Context): Promise<boolean> =>
  typeof (await matchClaim(host, params)) !== 'string'

const replaceData = async (host: HostWriter, context: Context): Promise<void> => {
  const { snapshot: name, datastore } = context.params
  if (name === undefined) return restoreFromLog(host, context)
  const snapshot = snapshotFile({ name, datastore })
  if (datastore === 'sqlite') return restoreSqliteSnapshot(host, context, snapshot)
  return resetCluster(host, context, { snapshot: await stageEtcdSnapshot(host, context, snapshot) })
}

/** Returns the file to restore: the snapshot itself, unless it gives rights to a revoked kubeconfig. */
const stageEtcdSnapshot = async (
  host: HostWriter,
  context: Context,
  file: AbsolutePath,
): Promise<AbsolutePath> => {
  const edited = await readWithoutRevokedUsers(host, context.params, file)
  if (edited === null) return file
  const staged = joinPath(restoreStagingDir(context), 'etcd.db')
  await host.files.makeFolder(restoreStagingDir(context), 0o700)
  await host.files.write(staged, edited, 0o600)
  return staged
}

const apply = async (host: HostWriter, context: Context): Promise<null> => {
  const { cluster, incarnation, seed } = context.params
  if (!(await hasNewClaim(host, context))) {
    await replaceData(host, context)
    await host.files.removeTree(restoreStagingDir(context))
    if (context.params.stopsPods === true) {
      await recordSnapshotWorkloads(host, context.params)
      await holdRestoredWork(host, context.params)
      await stopContainers(host, context)
    }
    if (context.params.hides !== undefined) await hideEarlierFolders(host, context.params.hides)
    // Record that k3s has run here, so that the restored data isn't mistaken for the remains of an
    // interrupted first start.
    if (!(await host.files.has(HOST_PATHS.wasActive))) await host.files.write(HOST_PATHS.wasActive, '', 0o644)
    await writeClaim(host, { cluster, incarnation, seed })
  }
  await removeClusterResetUnits(host, context)
  return null
}

const verify: StepModule<'k3s.restore'>['verify'] = async (host, context) => {
  const { params } = context
  if (!(await hasNewClaim(host, context)))
    throw new DroverError('order.claim', "this host hasn't recorded that it belongs to the restored cluster")
  const isUnused =
    params.datastore === 'sqlite' &&
    isUnitStopped(await host.units.state(UNIT)) &&
    (await isRestoredDbUntouched(host))
  const { held, isEdited } = await readHeldWork(host, params)
  const mayDiffer = isEdited || params.revokedUsers !== undefined
  if (isUnused && !mayDiffer && (await host.files.sha256(DATASTORE_PATHS.sqlite)) !== params.sha256)
    throw new DroverError('snapshot.damaged', `${DATASTORE_PATHS.sqlite} isn't the snapshot`)
  const snapshot = params.snapshot === undefined ? null : await readSnapshot(host, params.snapshot)
  return {
    objects: snapshot?.objects ?? 0,
    aside: rollbackDirOf(context),
    ...(params.snapshot !== undefined && params.stopsPods === true && { held }),
  }
}

const rollBackData = async (host: HostWriter, context: Context, hadData: boolean): Promise<void> => {
  await removeClusterResetUnits(host, context)
  if (await host.files.has(rollbackDirOf(context))) {
    await stopAndDisableServer(host)
    await host.files.removeTree(DATASTORE_PATHS.folder)
    await restoreRollbackCopy(host, rollbackDirOf(context))
  } else if (!hadData) await host.files.removeTree(DATASTORE_PATHS.folder)
  await host.files.removeTree(restoreStagingDir(context))
}

/**
 * Replaces a server's datastore with a snapshot. k3s is stopped, and stays stopped until a later step starts
 * it.
 */
export const k3sRestoreStep: StepModule<'k3s.restore'> = {
  check,
  note: readServerUndoState,
  apply,
  verify,
  undo: async (host, context, notes) => {
    const before = ServerUndoStateSchema.parse(notes)
    await rollBackData(host, context, before.db)
    await uncoverFolders(host, context.params.hides?.storage ?? [])
    await forgetSnapshotWorkloads(host, context.params)
    await applyServerUndoState(host, before, context.reportProgress)
  },
}
