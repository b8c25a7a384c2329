import type { Causes } from './cause.ts'

/** Why a Drover agent's health check fails, other than k3s being down. */
export const CHECK_CAUSES = {} as const satisfies Causes
