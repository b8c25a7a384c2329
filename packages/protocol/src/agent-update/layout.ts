/** Where a host keeps its Drover agent. deploy/install.sh has the same paths. */
export const AGENT_LAYOUT = {
  releases: '/opt/drover/releases',
  current: '/opt/drover/current',
  /** The public half of the release key. Without this file, the host doesn't update itself. */
  releaseKey: '/etc/drover/release-key',
  status: '/run/drover/agent-state.json',
  unit: 'drover-agent',
  rollbackUnit: 'drover-agent-rollback',
  /** In the folder of a release that an update has installed: when that release was signed. */
  signedAt: 'signed-at',
} as const

/** How long a new release has to connect, and when the timer rolls it back if the step couldn't. */
export const AGENT_TRIAL_SECONDS = { connect: 90, timer: 120 } as const
