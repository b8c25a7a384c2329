import { replaceHostInSpec } from '@drover/protocol/spec'
import { clusterNamed, hostNamed } from '../planner-harness/harness.ts'
import type { ScenarioCommand } from './command.ts'
import { draftPlan } from './spec-command.ts'

/**
 * Declares a host permanently lost and prints the resulting plan. The second argument is the replacement, for
 * specs that list hosts by name.
 */
export const replaceCommand: ScenarioCommand = {
  name: 'replace',
  example: 'replace three spare',
  run: (harness, { words: [name = '', other] }) => {
    const host = hostNamed(harness, name)
    const cluster = clusterNamed(harness, host.cluster ?? undefined)
    const { resolved } = cluster
    if (resolved === null) throw new Error(`${cluster.name} has no approved plan`)
    const lost = {
      ...resolved.lost,
      [host.id]: { role: resolved.roles[host.id] ?? 'agent', at: harness.now },
    }
    cluster.resolved = { ...resolved, lost }
    const output = draftPlan(harness, cluster, { spec: replaceHostInSpec(cluster.spec, name, other) })
    cluster.resolved = resolved
    return output
  },
}
