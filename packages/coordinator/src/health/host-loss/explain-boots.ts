import type { HostId } from '@drover/protocol'
import { describeLastBoot } from '../../core/health/describe-last-boot.ts'
import { mayBeSwitchedOff } from '../../core/run/absence.ts'
import type { Context } from '../../fleet/context.ts'
import { clusterOfHost, isHostOnline } from '../../fleet/state/queries.ts'
import type { Task } from '../../fleet/task.ts'
import { inspectServer } from '../../hosts/queries/inspect-cluster.ts'
import { unexplainedBootsOf } from '../../hosts/sessions/unplanned-boots.ts'
import type { HostRow } from '../../store/hosts.ts'
import { takesMessage } from '../../fleet/hub/index.ts'

/** A host that is starting k3s may answer too late. */
const MAX_ATTEMPTS = 3
const MAX_CONCURRENT = 50

const canAnswer = ({ hub }: Context, { id, state }: HostRow): boolean =>
  state === 'active' && takesMessage(hub().session(id), 'cluster.inspect')

const explainBoot = async (context: Context, id: HostId, attempts: number): Promise<void> => {
  const { state } = context
  const pending = unexplainedBootsOf(state)
  const host = state.hosts.get(id)
  pending.delete(id)
  if (host === undefined || !canAnswer(context, host)) return
  const { report, error } = await inspectServer(context, host, { topic: 'last-boot', params: {} })
  if (error !== null) {
    if (attempts + 1 < MAX_ATTEMPTS) pending.set(id, attempts + 1)
    return
  }
  const cluster = clusterOfHost(state, id)
  const isBox = cluster !== null && mayBeSwitchedOff(cluster)
  const said = describeLastBoot(report, { host: host.name, isBox })
  if (said !== null)
    await context.emitEvent({ at: context.now(), cluster: cluster?.name ?? null, host: host.name, said })
}

const explainBoots = async (context: Context): Promise<void> => {
  const { state } = context
  const due = [...unexplainedBootsOf(state)].filter(([id]) => {
    const host = state.hosts.get(id)
    return host === undefined || isHostOnline(state, host)
  })
  await Promise.all(due.slice(0, MAX_CONCURRENT).map(([id, attempts]) => explainBoot(context, id, attempts)))
}

export const EXPLAIN_BOOTS_TASK: Task = {
  name: 'explain-boots',
  summary: 'Asks a host that has booted unexpectedly what its journal last showed',
  everyMs: 10_000,
  run: explainBoots,
}
