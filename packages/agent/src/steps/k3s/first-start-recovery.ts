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
 * True only on a first server on which k3s was never active, in any incarnation. The caller has already
 * checked the claim.
 */
const isFirstStart = async (host: HostReader, { params }: Context): Promise<boolean> =>
  params.initialises && !(await host.files.has(HOST_PATHS.wasActive))

/** True if this order has moved away the data of an interrupted first start. */
export const wasFirstStartReset = (host: HostReader, context: Context): Promise<boolean> =>
  wasMovedAway(host, context, 'db')

/** True if this order's reset of a first start was itself interrupted. */
export const wasFirstStartResetInterrupted = async (host: HostReader, context: Context): Promise<boolean> =>
  (await wasFirstStartReset(host, context)) &&
  !(await wasMovedAway(host, context, 'tls')) &&
  isFirstStart(host, context)

/** True if the start failed because the first start was interrupted, and this order hasn't reset it yet. */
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
