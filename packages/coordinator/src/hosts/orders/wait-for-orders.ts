import { DroverError } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { isRunActive } from '../../core/run/run.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { openOrders } from '../../fleet/state/fleet-state.ts'
import { waitUntil } from '../../fleet/wait-until.ts'

type Deps = Pick<Context, 'state' | 'hostWaitTimeoutMs'>

/**
 * Waits for the steps that a finished run left running on connected hosts, and for those hosts' next reports,
 * because a plan made earlier would be wrong. Returns false after a few seconds, and true immediately if the
 * run is still active.
 */
export const waitForLeftoverOrders = async (context: Deps, cluster: string): Promise<boolean> => {
  const run = context.state.runs.get(cluster)
  if (run === undefined || isRunActive(run)) return true
  return waitUntil(context, () => stillOpen(context, cluster).length === 0)
}

/**
 * Like {@link waitForLeftoverOrders}, but throws if a step is still running. A deletion needs this, because
 * the step could still put something on a host.
 */
export const requireNoRunningOrders = async (context: Deps, cluster: string): Promise<void> => {
  if (await waitForLeftoverOrders(context, cluster)) return
  const [order] = stillOpen(context, cluster).filter(({ endedAt }) => endedAt === null)
  if (order === undefined) return
  throw new DroverError(
    'resource.conflict',
    `${hostNameOf(context.state, order.host)} is still running ${order.kind} from the last run: try again once that has ended (drover status ${cluster})`,
  )
}

const stillOpen = ({ state }: Deps, cluster: string): ReturnType<typeof openOrders> =>
  openOrders(state, cluster).filter(({ host }) => state.live.get(host)?.online === true)
