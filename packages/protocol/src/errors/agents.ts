import type { ErrorEntry } from './entry.ts'

/**
 * Errors for a failed host enrolment, a step that a Drover agent refuses to run, and a Drover agent's
 * self-update.
 */
export const AGENT_ERRORS = {
  'enrol.token': {
    status: 403,
    retryable: false,
    cause: 'The join token is unknown, used up, expired or revoked.',
    remedy: 'Create a new join command with `drover join-command`.',
  },
  'enrol.key': {
    status: 403,
    retryable: false,
    cause: 'The key that the host offered is weak or malformed.',
    remedy: 'Delete /var/lib/drover/keys and install again.',
  },
  'enrol.revoked': {
    status: 403,
    retryable: false,
    cause: 'The host has been removed.',
    remedy: 'Run a new join command with --re-enrol at the end.',
  },
  'enrol.unknown': {
    status: 403,
    retryable: true,
    cause: "The coordinator doesn't know this host, and the host has no enrolment record.",
    remedy: 'Install again with a new join command.',
  },
  'enrol.version': {
    status: 426,
    retryable: false,
    cause: 'The Drover agent and the coordinator have no protocol version in common.',
    remedy: 'Upgrade the older one.',
  },
  'order.signature': {
    status: 403,
    retryable: false,
    cause: "The order isn't signed with the coordinator's key.",
    remedy:
      'Someone is tampering with orders, or the key was replaced: run a new join command with --re-enrol.',
  },
  'order.audience': {
    status: 403,
    retryable: false,
    cause: 'The order is meant for another host.',
    remedy: 'Nothing to do: it is permanently refused.',
  },
  'order.kind': {
    status: 400,
    retryable: false,
    cause: "The Drover agent doesn't know this step or its parameters.",
    remedy: 'Update the Drover agent with `drover upgrade agents`.',
  },
  'order.expired': {
    status: 410,
    retryable: true,
    cause: 'The order arrived too late.',
    remedy: 'Nothing to do: Drover sends it again.',
  },
  'order.epoch': {
    status: 409,
    retryable: false,
    cause: 'The order comes from an outdated coordinator: the host has seen a newer one.',
    remedy:
      'Stop any second coordinator. If you have restored an older database, run `drover-coordinator promote`, restart the service, then run `drover retry RUN`.',
  },
  'order.fence': {
    status: 409,
    retryable: false,
    cause: 'The host has already seen a later order for the same thing.',
    remedy:
      'Nothing to do: the later one counts. If you have restored an older database, restart the coordinator, then run `drover retry RUN`.',
  },
  'order.policy': {
    status: 403,
    retryable: false,
    cause: "The host's own policy denies this step.",
    remedy: 'Change /etc/drover/policy.json on the host.',
  },
  'order.veto': {
    status: 403,
    retryable: false,
    cause: '/etc/drover/VETO blocks all steps on the host.',
    remedy: 'Delete that file on the host, then run `drover retry RUN`.',
  },
  'order.claim': {
    status: 409,
    retryable: false,
    cause: 'The host belongs to another cluster, or to this one before or after a restore.',
    remedy: 'Delete that cluster first.',
  },

  // Updates of the Drover agent.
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
