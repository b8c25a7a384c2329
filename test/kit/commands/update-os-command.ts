import { type Request, RequestIdSchema } from '@drover/protocol'
import { chooseHostsToUpdate } from '../../../packages/coordinator/src/core/planner/os-updates/check-os-updates.ts'
import { buildRequest } from '../builders/request.ts'
import { clusterNamed, nextId } from '../planner-harness/harness.ts'
import { plannerInputOf, reportHostFacts } from '../planner-harness/observe.ts'
import type { ScenarioCommand } from './command.ts'
import { draftPlan } from './spec-command.ts'

/** Requests all OS updates on a cluster's hosts, and prints the plan. */
export const updateOsCommand: ScenarioCommand = {
  name: 'update-os',
  example: 'update-os home',
  run: (harness, { words: [name] }) => {
    const cluster = clusterNamed(harness, name)
    if (cluster.resolved === null) throw new Error(`${cluster.name} has no resolved config`)
    reportHostFacts(harness)
    const { hosts, findings } = chooseHostsToUpdate(plannerInputOf(harness, cluster, cluster.resolved))
    const id = RequestIdSchema.parse(nextId(harness, 'req'))
    const request: Request = { ...buildRequest('os-update', { install: 'all', hosts: [...hosts] }), id }
    cluster.requests = [...cluster.requests.filter(({ kind }) => kind !== 'os-update'), request]
    return draftPlan(harness, cluster, { spec: cluster.spec, findings })
  },
}
