/** Where a host keeps its Drover agent. deploy/install.sh has the same paths. */
export const AGENT_LAYOUT = {
  releases: '/opt/drover/releases',
  current: '/opt/drover/current',
  /** The public half of the release key. Without this file, the host doesn't update itself. */
  releaseKey: '/etc/drover/release-key',
  status: '/run/drover/agent-state.json',
  unit: 'drover-agent',
  rollbackUnit: 'drover-agent-rollback',
  /**
   * A file in the folder of each release that an update has installed. It records when the release was
   * signed.
   */
  signedAt: 'signed-at',
} as const

/**
 * `connect` is how long a new release has to connect to the coordinator. After `timer`, a systemd timer rolls
 * the release back, in case the update step couldn't.
 */
export const AGENT_TRIAL_SECONDS = { connect: 90, timer: 120 } as const
