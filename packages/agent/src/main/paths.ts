import { DROVER } from '@drover/protocol'

/** Locations of the agent's config file, state directory and status file. */
export type AgentPaths = { readonly config: string; readonly state: string; readonly note: string }

export const PATHS: AgentPaths = {
  config: '/etc/drover/agent.json',
  state: DROVER.state,
  note: '/run/drover/agent-state.json',
}
