import type { ErrorEntry } from './entry.ts'

/** Errors of reboots. */
export const MAINTENANCE_ERRORS = {
  'reboot.in-cluster': {
    status: 409,
    retryable: false,
    cause: 'The host belongs to a cluster, so its reboot needs a plan.',
    remedy: 'Run `drover reboot HOST`, which drains the host and checks the quorum first.',
  },
  'reboot.no-return': {
    status: 409,
    retryable: false,
    cause: "The host wasn't rebooted, because its Drover agent wouldn't start at boot.",
    remedy: 'Run `sudo systemctl enable drover-agent` on the host, then try again.',
  },
  'reboot.failed': {
    status: 500,
    retryable: false,
    cause: "systemd refused the reboot, or the host didn't shut down.",
    remedy:
      'On the host, `systemd-inhibit --list` and `systemctl list-jobs` show what holds it up. End that, then try again.',
  },
} as const satisfies Record<string, ErrorEntry>
