import type { StepParams } from '@drover/protocol'
import { powerOffOrdersOf } from '../../clusters/reconciler/track-shutdown.ts'
import { commit } from '../../fleet/commit.ts'
import type { CommitDeps } from '../../fleet/context.ts'
import { stepParamsOf } from '../../fleet/state/orders.ts'
import { openRunOf } from '../../fleet/state/queries.ts'
import type { Changes } from '../../store/changes.ts'
import { closeRequest, type RequestRow, withdrawRequest } from '../../store/requests.ts'

const endShutdown = ({ state, now }: CommitDeps, request: RequestRow): Changes => {
  const { cluster, askedAt } = request
  const uid = state.clusters.get(cluster)?.uid
  const run = openRunOf(state, cluster)
  if (uid === undefined || run?.kind !== 'reboot' || run.startedAt < askedAt)
    return { requests: [withdrawRequest(request, 'the coordinator was upgraded')] }
  const hosts = powerOffOrdersOf(state, cluster).map((order) => {
    const { boot } = stepParamsOf(order) as StepParams<'host.reboot'>
    return [order.host, { boot, stage: 'accepted' }] as const
  })
  return {
    requests: [closeRequest(request, { state: 'done', message: null, answer: null })],
    runs: [{ ...run, state: { kind: 'done' }, endedAt: now() }],
    shutdowns: [{ uid, record: { endedAt: now(), returnBy: null, hosts: Object.fromEntries(hosts) } }],
  }
}

/**
 * Before 0.25.0, a shutdown was a reboot whose run stayed open until the hosts were back. This ends such a
 * run, and records its hosts as expected to be off.
 */
export const endLegacyShutdowns = async (context: CommitDeps): Promise<void> => {
  for (const request of context.state.requests.values())
    if (request.kind === 'reboot' && request.params.powerOff !== undefined)
      await commit(context, endShutdown(context, request))
}
