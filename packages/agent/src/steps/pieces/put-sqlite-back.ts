import { DroverError } from '@drover/protocol'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { type AbsolutePath, below } from '../../host/path.ts'
import { DATASTORE, K3S_SERVER } from '../../host/read/datastore.ts'
import { dataAside } from '../../host/read/asides.ts'
import { snapshotFile } from '../../host/read/snapshots.ts'
import type { StepContext } from '../step.ts'
import { setBootstrapAside } from './bootstrap-files.ts'
import { stopServer } from './stop-server.ts'

type Context = StepContext<'k3s.restore'>

/** The directory in which the snapshot is staged until k3s has stopped. */
export const stagingOf = ({ params }: Context): AbsolutePath =>
  below(K3S_SERVER, `db.restoring-${String(params.incarnation)}`)

/** True if k3s hasn't written to the restored database yet. */
export const isUntouched = async (host: HostReader): Promise<boolean> =>
  !(await host.files.has(DATASTORE.sqliteWal))

/** True if the snapshot is in place, untouched by k3s, and the old data has been moved away. */
const isPlaced = async (host: HostReader, { params }: Context): Promise<boolean> =>
  (await host.files.has(dataAside(params.incarnation))) &&
  (await isUntouched(host)) &&
  (await host.files.sha256(DATASTORE.sqlite)) === params.sha256

/** The snapshot is copied before k3s is stopped, so that a full disk causes no downtime. */
const place = async (host: HostWriter, context: Context): Promise<void> => {
  const { params } = context
  const [staging, aside] = [stagingOf(context), dataAside(params.incarnation)]
  const copy = below(staging, 'state.db')
  context.say('copying the snapshot')
  await host.files.makeFolder(staging, 0o700)
  await host.files.copy(snapshotFile({ name: params.snapshot, datastore: 'sqlite' }), copy)
  if ((await host.files.sha256(copy)) !== params.sha256)
    throw new DroverError('snapshot.damaged', `${copy} doesn't match what was read`)
  context.say('stopping k3s')
  await stopServer(host)
  if (await host.files.has(aside)) await host.files.removeTree(DATASTORE.folder)
  else if (await host.files.has(DATASTORE.folder)) await host.files.rename(DATASTORE.folder, aside)
  await host.files.rename(staging, DATASTORE.folder)
}

/**
 * Replaces the datastore directory with one that holds only the snapshot as `state.db`, and keeps the old one
 * as a rollback copy.
 */
export const putSqliteBack = async (host: HostWriter, context: Context): Promise<void> => {
  if (await isPlaced(host, context)) await stopServer(host)
  else await place(host, context)
  await setBootstrapAside(host, dataAside(context.params.incarnation))
  await host.files.removeTree(stagingOf(context))
}
