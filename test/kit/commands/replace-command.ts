import { withOtherHost } from '../../../packages/coordinator/src/core/spec/with-other-host.ts'
import { clusterNamed, hostNamed } from '../loop-world/world.ts'
import type { Command } from './command.ts'
import { draftFor } from './spec-command.ts'

/**
 * Declares a host permanently lost and prints the resulting plan. The second argument is the replacement, for
 * specs that list hosts by name.
 */
export const replaceCommand: Command = {
  name: 'replace',
  example: 'replace three spare',
  run: (world, { words: [name = '', other] }) => {
    const host = hostNamed(world, name)
    const cluster = clusterNamed(world, host.cluster ?? undefined)
    const { settled } = cluster
    if (settled === null) throw new Error(`nothing is settled of ${cluster.name}`)
    const lost = { ...settled.lost, [host.id]: { role: settled.roles[host.id] ?? 'agent', at: world.now } }
    cluster.settled = { ...settled, lost }
    const shown = draftFor(world, cluster, { spec: withOtherHost(cluster.spec, name, other) })
    cluster.settled = settled
    return shown
  },
}
