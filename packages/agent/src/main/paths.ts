import { DROVER_LAYOUT } from '@drover/protocol'

/** Locations of the agent's config file, state directory and status file. */
export type AgentPaths = { readonly config: string; readonly state: string; readonly statusFile: string }

export const AGENT_PATHS: AgentPaths = {
  config: '/etc/drover/agent.json',
  state: DROVER_LAYOUT.state,
  statusFile: '/run/drover/agent-state.json',
}
