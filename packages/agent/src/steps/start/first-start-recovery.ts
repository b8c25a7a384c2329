import { DroverError, k3sUnitOf } from '@drover/protocol'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { K3S_SERVER_FOLDER } from '../../host/read/datastore.ts'
import { HOST_PATHS } from '../../host/read/k3s-markers.ts'
import { joinPath } from '../../host/path.ts'
import type { StepContext } from '../shared/step.ts'

type Context = StepContext<'k3s.start'>

const server = (name: string) => joinPath(K3S_SERVER_FOLDER, name)

const wasMovedAway = (host: HostReader, context: Context, name: string): Promise<boolean> =>
  host.files.has(server(`${name}.aside-${context.order.id}`))

/** Renames an entry of the server directory if it exists, without overwriting one that was renamed earlier. */
const moveAway = async (host: HostWriter, context: Context, name: string): Promise<void> => {
  if (!(await host.files.has(server(name)))) return
  const again = await wasMovedAway(host, context, name)
  await host.files.rename(server(name), server(`${name}.aside-${context.order.id}${again ? '-2' : ''}`))
}

/**
 * True if this start creates the cluster and k3s has never been up on this host, even before a restore. The
 * caller has already checked that the host belongs to this cluster.
 */
const isFirstStart = async (host: HostReader, { params }: Context): Promise<boolean> =>
  params.initialises && !(await host.files.has(HOST_PATHS.wasActive))

/** True if this step has already moved away the data that an interrupted first start of k3s left. */
export const wasFirstStartReset = (host: HostReader, context: Context): Promise<boolean> =>
  wasMovedAway(host, context, 'db')

/**
 * True if this step began to move away the data of k3s's interrupted first start but didn't finish: `db` was
 * moved and `tls` wasn't.
 */
export const wasFirstStartResetInterrupted = async (host: HostReader, context: Context): Promise<boolean> =>
  (await wasFirstStartReset(host, context)) &&
  !(await wasMovedAway(host, context, 'tls')) &&
  isFirstStart(host, context)

/**
 * True if k3s failed because its very first start was interrupted, and this step hasn't yet moved that
 * start's data away.
 */
export const canResetFirstStart = async (
  host: HostReader,
  context: Context,
  error: unknown,
): Promise<boolean> =>
  error instanceof DroverError &&
  error.code === 'k3s.bootstrap-cut' &&
  (await isFirstStart(host, context)) &&
  !(await wasMovedAway(host, context, 'tls'))

/**
 * Recovers from an interrupted first start by moving the still empty datastore away. Never used on a joining
 * server, whose data belongs to a member of the existing cluster. k3s is always stopped first, because after
 * a power cut it may have started at boot on half-moved data.
 */
export const resetFirstStart = async (host: HostWriter, context: Context): Promise<void> => {
  context.reportProgress('the first start was interrupted; moving its empty data directory away')
  await host.units.stop(k3sUnitOf(context.params.role))
  await moveAway(host, context, 'db')
  await moveAway(host, context, 'tls')
}
