import type { ErrorEntry } from './entry.ts'

/** Errors of updates of the Drover agent. */
export const AGENT_UPDATE_ERRORS = {
  'update.signature': {
    status: 422,
    retryable: false,
    cause: "The release or the new key isn't signed with the release key that the host has pinned.",
    remedy: 'Run `drover upgrade agents --dry-run`, which names the next step for each host.',
  },
  'update.expired': {
    status: 422,
    retryable: false,
    cause: "The release's signature has expired, or a clock is wrong.",
    remedy: 'Check the clocks, then sign again with `drover upgrade agents`.',
  },
  'update.release': {
    status: 409,
    retryable: false,
    cause: "The signed release is older than the host's, for another architecture, or not the coordinator's.",
    remedy: 'Upgrade the coordinator and `drover` to the same release, then run `drover upgrade agents`.',
  },
  'update.failed': {
    status: 500,
    retryable: false,
    cause: "The new Drover agent didn't start or didn't connect. The host runs its previous release.",
    remedy: 'Read `journalctl -u drover-agent` on the host. To try again, run `drover upgrade agents`.',
  },
} as const satisfies Record<string, ErrorEntry>
