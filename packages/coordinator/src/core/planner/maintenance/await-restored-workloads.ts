import { createMessage, type PlannerInput, type Round, type Wait } from '@drover/protocol'
import type { InspectionParams } from '@drover/protocol/inspections'
import { k3sOptionsFor } from '@drover/protocol/spec'
import { firstServerOf, type Member, membersOf } from '../cluster-state/members.ts'
import { isReachable } from '../cluster-state/freshness.ts'
import { describeLate, readingOf, waitForReading, workloadLimitsOf } from './workload-waits.ts'
import { restoreRequestOf } from '../requests.ts'
import { isSkippedAgentWait } from '../waits/wait-skipped-agent.ts'

type Draft = Omit<Round, 'findings'>

/** Tells the first server which pods it can't expect to come back. */
export const restoredWorkloadsParamsOf = (
  input: PlannerInput,
): Omit<InspectionParams<'restored-workloads'>, 'lostClaims'> => {
  const nodeOf = ({ id, name }: Member): string => input.resolved.node[id]?.name ?? name
  const { onto, without = [] } = restoreRequestOf(input)?.params ?? {}
  const absent = membersOf(input).filter((member) => !isReachable(input, member))
  return {
    unrestarted: [],
    absent: absent.map(nodeOf),
    lacksHosts: onto !== undefined || without.length > 0 || absent.length > 0,
  }
}

const waitsFor = (input: PlannerInput, firstServer: Member): readonly Wait[] => {
  const { id } = firstServer
  const target = { kind: 'restored-workloads', limit: workloadLimitsOf(input.spec).workloads, id } as const
  // `--skip-wait` lists the server as an interrupted host on which nothing depends.
  if (input.workloads === undefined || id in input.workloads.interrupted || target.limit === 0) return []
  if (!input.workloads.canInspect && isReachable(input, firstServer)) return []
  const { restored, error } = readingOf(input, id, 'restored') ?? {}
  if (restored === undefined) return [waitForReading(input, target, error)]
  if (restored === null || restored.late.length === 0) return []
  const args = { run: input.workloads.run, what: describeLate(restored.late) }
  return [
    {
      ...waitForReading(input, target, undefined),
      reason: createMessage('wait.restored-workloads', args),
      endsWhen: createMessage('wait.restored-workloads.ends', { run: args.run }),
      limit: target.limit,
    },
  ]
}

/** Once a restore has nothing else left to do, waits for the workloads that were ready in its snapshot. */
export const awaitRestoredWorkloads = (input: PlannerInput, draft: Draft): Draft => {
  const firstServer = firstServerOf(input)
  if (restoreRequestOf(input) === undefined || firstServer === undefined) return draft
  // A rehearsal starts no pod.
  if (k3sOptionsFor(input.spec, 'server')['disable-scheduler'] === true) return draft
  const isBusy = draft.actions.length > 0 || !draft.waits.every(isSkippedAgentWait)
  return isBusy ? draft : { ...draft, waits: [...draft.waits, ...waitsFor(input, firstServer)] }
}
