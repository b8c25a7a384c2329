import { type HostId, type PlanInput, render } from '@drover/protocol'
import { planCluster } from '../../../packages/coordinator/src/core/planner/plan-cluster.ts'
import { nameOf } from '../../../packages/coordinator/src/core/planner/servers/name-of.ts'

const forWhom = (input: PlanInput, host: HostId, change: HostId | null): string =>
  change === null || change === host ? '' : ` for ${nameOf(input, change)}`

/** Plans one round and returns a line per action, such as `etcd.promote one for two`. */
export const does = (input: PlanInput): readonly string[] =>
  planCluster(input).actions.map(
    ({ kind, host, change }) => `${kind} ${nameOf(input, host)}${forWhom(input, host, change)}`,
  )

/** Plans one round and returns a line per wait, such as `node one`. */
export const waits = (input: PlanInput): readonly string[] =>
  planCluster(input).waits.map(
    ({ key, on }) => `${key.split('@')[0] ?? ''} ${on.map((id) => nameOf(input, id)).join()}`,
  )

/** Plans one round and returns the formatted fatal findings, which block all of its actions. */
export const fatal = (input: PlanInput): readonly string[] =>
  planCluster(input)
    .findings.filter(({ level }) => level === 'fatal')
    .map(({ said }) => render(said))
