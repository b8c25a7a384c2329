import type { ErrorEntry } from './entry.ts'

/** Errors caused by a client that is older than the coordinator. */
export const COMPATIBILITY_ERRORS = {
  'request.level': {
    status: 400,
    retryable: false,
    cause: "This drover command is older than 0.2.0, and can't read answers at the default API level.",
    remedy:
      'Update the command, or ask an admin to lower the API level: on the coordinator, run `drover api-level`.',
  },
} as const satisfies Readonly<Record<string, ErrorEntry>>
