import type { ErrorEntry } from './entry.ts'

/** Errors of OS updates. None is retried automatically, so each stops the other hosts. */
export const OS_UPDATE_ERRORS = {
  'packages.locked': {
    status: 409,
    retryable: false,
    cause: "Another process held the package manager's lock for as long as Drover waited.",
    remedy: 'Let the process that the message names finish, then run `drover retry RUN`.',
  },
  'packages.sources': {
    status: 409,
    retryable: false,
    cause: "The host couldn't read one of its package sources, or has none for security updates.",
    remedy: "Correct the host's package sources, then run `drover retry RUN`.",
  },
  'packages.upgrade': {
    status: 409,
    retryable: false,
    cause: "The host's package manager couldn't install an update.",
    remedy:
      "Read `journalctl -u 'drover-packages*'` on the host, and correct the cause. Then run `drover retry RUN`.",
  },
  'packages.running': {
    status: 409,
    retryable: false,
    cause: "The package manager hasn't finished in time. Drover never interrupts it, so it is still running.",
    remedy:
      "See what it is doing with `systemctl status 'drover-packages*'` on the host. Once it has ended, run `drover retry RUN`.",
  },
  'packages.unsupported': {
    status: 409,
    retryable: false,
    cause: 'The host is image-based, or has neither apt nor dnf.',
    remedy: "Update it with its own system's tools, and end the run with `drover cancel RUN`.",
  },
} as const satisfies Record<string, ErrorEntry>
