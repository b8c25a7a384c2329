import type { Causes } from './cause.ts'

/** Why k3s is not up on a host, as its Drover agent diagnoses it. */
export const K3S_CAUSES = {} as const satisfies Causes
