import type { Finding, NetworkCheck } from '@drover/protocol'
import { defineFeatureState, deleteKey } from '../../fleet/state/feature-state.ts'

/** The result of probing the network paths between a cluster's hosts. */
export type NetworkCheckResult = Omit<NetworkCheck, 'cluster' | 'findings'> & {
  readonly findings: readonly Finding[]
}

/** Each cluster's latest network check result. */
export const networkChecksOf = defineFeatureState(() => new Map<string, NetworkCheckResult>(), {
  onClusterDeleted: deleteKey,
})
