import type { ErrorEntry } from './entry.ts'

export const STANDBY_ERRORS = {
  'coordinator.standby': {
    status: 503,
    retryable: true,
    cause: 'This coordinator is a standby, or is waiting for PostgreSQL. It did nothing with the request.',
    remedy:
      'Send the request to the active coordinator. The header Drover-Coordinators lists all addresses. If none is active, check PostgreSQL.',
  },
} as const satisfies Record<string, ErrorEntry>
