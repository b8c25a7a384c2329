import { type Request, RequestIdSchema } from '@drover/protocol'
import { chooseReboots } from '../../../packages/coordinator/src/core/planner/maintenance/choose-reboots.ts'
import { buildRequest } from '../builders/request.ts'
import { clusterNamed, nextId } from '../planner-harness/harness.ts'
import { plannerInputOf, reportHostFacts } from '../planner-harness/observe.ts'
import type { ScenarioCommand } from './command.ts'
import { draftPlan } from './spec-command.ts'

/** Requests a reboot of a cluster's hosts, and prints the plan. A host returns only while it is online. */
export const rebootCommand: ScenarioCommand = {
  name: 'reboot',
  example: 'reboot home',
  run: (harness, { words: [name] }) => {
    const cluster = clusterNamed(harness, name)
    if (cluster.resolved === null) throw new Error(`${cluster.name} has no resolved config`)
    const id = RequestIdSchema.parse(nextId(harness, 'req'))
    for (const host of harness.hosts.values())
      host.facts = { ...host.facts, boot: id, healthy: host.facts.node === 'ready', evicted: false }
    reportHostFacts(harness)
    const input = plannerInputOf(harness, cluster, cluster.resolved)
    const { params, findings } = chooseReboots(input, { coordinatorHosts: [] })
    const request: Request = { ...buildRequest('reboot', params), id }
    cluster.requests = [...cluster.requests.filter(({ kind }) => kind !== 'reboot'), request]
    return draftPlan(harness, cluster, { spec: cluster.spec, findings })
  },
}
