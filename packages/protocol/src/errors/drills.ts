import type { ErrorEntry } from './entry.ts'

/** Errors of restore drills. */
export const DRILL_ERRORS = {
  'drill.host': {
    status: 409,
    retryable: true,
    cause: "The server can't run a restore drill: it lacks memory, disk space or namespaces.",
    remedy: 'Free as much as the message says, then run `drover backup verify CLUSTER`.',
  },
  'drill.failed': {
    status: 422,
    retryable: false,
    cause: "k3s didn't start on the backup, objects were missing, or its Secrets couldn't be read.",
    remedy:
      'Take a new snapshot with `drover snapshot create CLUSTER`, then run `drover backup verify CLUSTER`.',
  },
} as const satisfies Record<string, ErrorEntry>
