import type { ErrorEntry } from './entry.ts'

/** Errors of the targets to which backups are uploaded. */
export const TARGET_ERRORS = {
  'target.denied': {
    status: 422,
    retryable: false,
    cause: "The S3 server refuses the target's credentials, or they lack a permission.",
    remedy:
      'Use a key that may list the bucket and read, write and delete its objects. For a target that exists: `drover backup target update NAME --credentials-file FILE`.',
  },
  'target.unreachable': {
    status: 422,
    retryable: true,
    cause: "The target doesn't respond, or keeps failing.",
    remedy: "Check that it is up, and that the coordinator's machine can reach it. Then try again.",
  },
  'target.unusable': {
    status: 422,
    retryable: false,
    cause: "The target responds, but can't keep backups: it is missing, full or set up wrongly.",
    remedy: 'Correct what the message names, then try again.',
  },
} as const satisfies Record<string, ErrorEntry>
