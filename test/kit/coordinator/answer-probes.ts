import type { ToAgentBody } from '@drover/protocol'
import type { TestCoordinator } from './coordinator.ts'
import type { ScriptedHost } from './scripted-host-types.ts'

/** Answers the coordinator's pending requests for a fake host to probe ports, using the host's `probeOutcome`. */
export const answerPortProbes = async (coordinator: TestCoordinator, host: ScriptedHost): Promise<void> => {
  const session = coordinator.hub.session(host.id)
  if (session === undefined) return
  const probes = (coordinator.hub.sent.get(host.id) ?? [])
    .filter(({ t }) => t === 'probe')
    .map(({ body }) => body as ToAgentBody<'probe'>)
  for (const { id, from, targets } of probes.filter((one) => !host.probed.has(one.id))) {
    host.probed.add(id)
    const results = targets.flatMap((target) => {
      const outcome = host.probeOutcome(target, from)
      return outcome === null ? [] : [{ ...target, outcome, connectUs: outcome === 'timeout' ? null : 400 }]
    })
    if (results.length > 0)
      await coordinator.handlers.probed(session, { id, results }, { id: `p-${id}`, waitedMs: 0 })
  }
}
