import { DroverError } from '@drover/protocol'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { type AbsolutePath, joinPath } from '../../host/path.ts'
import { DATASTORE_PATHS, K3S_SERVER_FOLDER, rollbackCopyPath } from '../../host/read/datastore.ts'
import type { StepContext } from '../shared/step.ts'
import { stashBootstrapFiles } from './bootstrap-files.ts'
import { clearDatastore, stopAndDisableServer } from './server-state.ts'
import { readWithoutRevokedUsers } from './without-revoked-users.ts'

type Context = StepContext<'k3s.restore'>

/** The directory in which the snapshot is staged until k3s has stopped. */
export const restoreStagingDir = ({ params }: Context): AbsolutePath =>
  joinPath(K3S_SERVER_FOLDER, `db.restoring-${String(params.incarnation)}`)

/** True if k3s hasn't written to the restored database yet. */
export const isRestoredDbUntouched = async (host: HostReader): Promise<boolean> =>
  !(await host.files.has(DATASTORE_PATHS.sqliteWal))

/** True if the snapshot is in place, untouched by k3s, and the old data has been moved away. */
const isPlaced = async (host: HostReader, { params }: Context): Promise<boolean> =>
  (await host.files.has(rollbackCopyPath(params.incarnation))) &&
  (await isRestoredDbUntouched(host)) &&
  (await host.files.sha256(DATASTORE_PATHS.sqlite)) === params.sha256

/** The snapshot is copied before k3s is stopped, so that a full disk causes no downtime. */
const swapInSnapshot = async (host: HostWriter, context: Context, file: AbsolutePath): Promise<void> => {
  const { params } = context
  const staging = restoreStagingDir(context)
  const rollbackDir = rollbackCopyPath(params.incarnation)
  const copy = joinPath(staging, 'state.db')
  context.reportProgress('copying the snapshot')
  await host.files.makeFolder(staging, 0o700)
  const edited = await readWithoutRevokedUsers(host, params, file)
  await (edited === null ? host.files.copy(file, copy) : host.files.write(copy, edited, 0o600))
  if (edited === null && (await host.files.sha256(copy)) !== params.sha256)
    throw new DroverError('snapshot.damaged', `${copy} doesn't match what was read`)
  context.reportProgress('stopping k3s')
  await stopAndDisableServer(host)
  await clearDatastore(host, rollbackDir)
  await host.files.rename(staging, DATASTORE_PATHS.folder)
}

/**
 * Replaces the datastore directory with one that holds only the snapshot as `state.db`, and keeps the old one
 * as a rollback copy.
 */
export const restoreSqliteSnapshot = async (
  host: HostWriter,
  context: Context,
  file: AbsolutePath,
): Promise<void> => {
  if (await isPlaced(host, context)) await stopAndDisableServer(host)
  else await swapInSnapshot(host, context, file)
  await stashBootstrapFiles(host, rollbackCopyPath(context.params.incarnation))
}
