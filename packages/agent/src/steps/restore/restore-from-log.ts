// Restores a cluster from all the writes in this host's stopped etcd member. A first reset applies a copy of its
// log. A second one restores the result as a snapshot, which gives the cluster an ID that old members don't have.
import { DroverError } from '@drover/protocol'
import { describeSpaceShortage, MIB } from '../../core/disk-space.ts'
import { encodeCommitFrame, parseWalSegment } from '../../core/etcd/wal.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { type AbsolutePath, joinPath } from '../../host/path.ts'
import {
  DATASTORE_PATHS,
  ETCD_DATABASE,
  K3S_SERVER_FOLDER,
  rollbackCopyPath,
} from '../../host/read/datastore.ts'
import {
  listWalSegments,
  readEtcdStopped,
  readLogPosition,
  readWalSegment,
} from '../../host/read/etcd-log.ts'
import { blocked, type BlockedCheck, type StepContext } from '../shared/step.ts'
import { resetCluster } from './cluster-reset.ts'
import { restoreStagingDir } from './restore-sqlite.ts'

type Context = StepContext<'k3s.restore'>

/** etcd keeps five segments of its log, and preallocates another. */
const LOG_BYTES = 6 * 64 * MIB

/**
 * Requires space for two copies of the member's data, because k3s makes a second copy to read the
 * certificates.
 */
export const checkRestoreFromLog = async (
  host: HostReader,
  { params }: Context,
): Promise<BlockedCheck | null> => {
  if ((await readEtcdStopped(host)) !== params.incarnation)
    return blocked('etcd.log-changed', 'k3s has been started again since it was stopped for the move')
  if (await host.files.has(rollbackCopyPath(params.incarnation))) return null
  const space = describeSpaceShortage(K3S_SERVER_FOLDER, {
    free: await host.files.freeBytes(DATASTORE_PATHS.folder),
    need: 2 * (((await host.files.stat(ETCD_DATABASE))?.bytes ?? 0) + LOG_BYTES),
  })
  return space === null ? null : blocked('step.space', space)
}

const copyMember = async (host: HostWriter, from: AbsolutePath): Promise<void> => {
  for (const folder of [DATASTORE_PATHS.folder, DATASTORE_PATHS.etcd, DATASTORE_PATHS.member])
    await host.files.makeFolder(folder, 0o700)
  for (const folder of ['snap', 'wal']) {
    await host.files.makeFolder(joinPath(DATASTORE_PATHS.member, folder), 0o700)
    const names = (await host.files.list(joinPath(from, folder))) ?? []
    for (const name of names.filter((one) => !one.endsWith('.tmp')))
      await host.files.copy(joinPath(from, folder, name), joinPath(DATASTORE_PATHS.member, folder, name))
  }
}

/** Marks all entries of the datastore's log as committed. */
const commitLog = async (host: HostWriter): Promise<void> => {
  const end = await readLogPosition(host, DATASTORE_PATHS.wal)
  const name = (await listWalSegments(host, DATASTORE_PATHS.wal)).at(-1)
  if (end === null || name === undefined) throw new DroverError('k3s.reset', 'this server has no etcd log')
  const path = joinPath(DATASTORE_PATHS.wal, name)
  const bytes = await readWalSegment(host, path)
  const segment = parseWalSegment(bytes)
  await host.files.write(path, bytes.subarray(0, segment.bytes), 0o600)
  await host.files.append(path, encodeCommitFrame(segment, end))
}

/** An etcd snapshot is the member's database, followed by its SHA-256. */
const saveAsSnapshot = async (host: HostWriter, context: Context, to: AbsolutePath): Promise<void> => {
  const partial = joinPath(restoreStagingDir(context), 'partial.db')
  await host.files.makeFolder(restoreStagingDir(context), 0o700)
  await host.files.copy(ETCD_DATABASE, partial)
  await host.files.append(partial, Buffer.from((await host.files.sha256(partial)) ?? '', 'hex'))
  await host.files.rename(partial, to)
}

export const restoreFromLog = async (host: HostWriter, context: Context): Promise<void> => {
  const snapshot = joinPath(restoreStagingDir(context), 'etcd.db')
  if (!(await host.files.has(snapshot))) {
    const placeData = async (): Promise<void> => {
      context.reportProgress('copying the etcd member')
      await copyMember(host, joinPath(rollbackCopyPath(context.params.incarnation), 'etcd', 'member'))
      await commitLog(host)
    }
    await resetCluster(host, context, { placeData })
    await saveAsSnapshot(host, context, snapshot)
  }
  await resetCluster(host, context, { snapshot })
}
