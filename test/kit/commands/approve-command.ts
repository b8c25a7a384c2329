import { startRun, transitionRun } from '../../../packages/coordinator/src/core/run/run.ts'
import { clusterNamed, nextId } from '../planner-harness/harness.ts'
import type { ScenarioCommand } from './command.ts'

/**
 * Approves the most recent plan. This assigns the hosts to the cluster and starts executing the plan in place
 * of any earlier one.
 */
export const approveCommand: ScenarioCommand = {
  name: 'approve',
  example: 'approve home',
  run: (harness, { words: [name] }) => {
    const cluster = clusterNamed(harness, name)
    const { draft } = cluster
    if (draft === null) return 'there is no forecast\n'
    const fatal = draft.plan.findings.filter(({ level }) => level === 'fatal').length
    if (fatal > 0) return `refused: ${fatal} fatal\n`
    const id = nextId(harness, 'run')
    if (cluster.run !== null) cluster.run = transitionRun(cluster.run, { kind: 'superseded', by: id })
    const before = cluster.run?.state.kind
    Object.assign(cluster, {
      spec: draft.spec,
      resolved: draft.resolved,
      plan: draft.plan,
      run: startRun(id, 'the stored bytes'),
      draft: null,
    })
    for (const host of harness.hosts.values()) {
      const isMember = draft.resolved.roles[host.id] !== undefined
      if (isMember || host.cluster === cluster.name) host.cluster = isMember ? cluster.name : null
    }
    return `approved${before === 'superseded' ? ', the run before it is superseded' : ''}\n`
  },
}
