import {
  type Action,
  type Finding,
  type HostId,
  type PlanInput,
  render,
  requiredCapability,
  type Said,
  say,
} from '@drover/protocol'
import { finding } from './finding.ts'

/** Builds the finding that a host's Drover agent must be updated before it can do `what`. */
export const agentTooOld = (host: { readonly id: HostId; readonly name: string }, what: Said): Finding =>
  finding('fatal', say('finding.agent-too-old', { host: host.name, what: render(what) }), [host.id])

/** One finding for each action whose host has a Drover agent that would refuse it. */
export const findOldAgents = ({ view }: PlanInput, actions: readonly Action[]): readonly Finding[] =>
  actions.flatMap((action) => {
    const host = view.hosts[action.host]
    if (host === undefined || host.capability >= requiredCapability(action)) return []
    const step = say('agent-too-old.step', { step: action.kind })
    return [agentTooOld({ id: action.host, name: host.name }, step)]
  })
