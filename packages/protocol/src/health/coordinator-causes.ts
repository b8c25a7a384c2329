import type { Causes } from './cause.ts'

/** The causes that the coordinator derives from facts and its own records. */
export const COORDINATOR_CAUSES = {} as const satisfies Causes
