import { createMessage, type Finding, type HostId, type PlannerInput } from '@drover/protocol'
import { formatFirst, hostNameOf } from '../cluster-state/names.ts'
import { finding } from '../finding.ts'
import type { PlanCheck } from '../plan-check.ts'
import { INTERRUPTIONS_CHECK, MAX_NAMES, treatedNodesOf } from './check-interruptions.ts'

type InterruptedJob = { readonly name: string; readonly id: HostId; readonly isRetried: boolean }

const findingsFor = (
  input: PlannerInput,
  jobs: readonly InterruptedJob[],
  isRetried: boolean,
): readonly Finding[] => {
  const found = jobs.filter((job) => job.isRetried === isRetried)
  if (found.length === 0) return []
  const names = found.map(({ name, id }) => `${name} (on ${hostNameOf(input, id)})`).toSorted()
  const code = isRetried ? 'finding.interrupts.jobs' : 'finding.interrupts.jobs-fail'
  const message = createMessage(code, { names: formatFirst(names, MAX_NAMES) })
  return [finding(isRetried ? 'note' : 'asks', message, [...new Set(found.map(({ id }) => id))])]
}

/** Lists the Jobs that a plan's drains and reboots will interrupt, and warns of those that won't be retried. */
export const JOBS_CHECK: PlanCheck<'running-jobs'> = {
  topic: 'running-jobs',
  what: 'the running Jobs',
  servers: 'one',
  params: (intent) => {
    const params = INTERRUPTIONS_CHECK.params(intent)
    return params && { nodes: params.nodes }
  },
  findings: (reports, { plan, input }) => {
    const hosts = treatedNodesOf(plan, input)
    const { items = [], omitted = 0 } = reports[0]?.report ?? {}
    if (hosts.size === 0) return []
    const jobs = items.flatMap(({ name, node, survivesEviction, survivesReboot }) => {
      const host = hosts.get(node)
      if (host === undefined) return []
      return {
        name,
        id: host.id,
        isRetried: host.treatment === 'stopped' ? survivesReboot : survivesEviction,
      }
    })
    return [
      ...findingsFor(input, jobs, false),
      ...findingsFor(input, jobs, true),
      ...(omitted === 0
        ? []
        : [finding('note', createMessage('finding.interrupts.omitted', { count: omitted }))]),
    ]
  },
}
