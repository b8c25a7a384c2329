import {
  type Action,
  type Finding,
  type HostId,
  type PlannerInput,
  formatMessage,
  requiredCapability,
  type Message,
  createMessage,
} from '@drover/protocol'
import { finding } from './finding.ts'

/** Builds the finding that a host's Drover agent must be updated before it can do `what`. */
export const agentTooOldFinding = (
  host: { readonly id: HostId; readonly name: string },
  what: Message,
): Finding =>
  finding('fatal', createMessage('finding.agent-too-old', { host: host.name, what: formatMessage(what) }), [
    host.id,
  ])

/** One finding for each action whose host has a Drover agent that would refuse it. */
export const checkAgentCapabilities = (
  { view }: PlannerInput,
  actions: readonly Action[],
): readonly Finding[] =>
  actions.flatMap((action) => {
    const host = view.hosts[action.host]
    if (host === undefined || host.capability >= requiredCapability(action)) return []
    const step = createMessage('agent-too-old.step', { step: action.kind })
    return [agentTooOldFinding({ id: action.host, name: host.name }, step)]
  })
