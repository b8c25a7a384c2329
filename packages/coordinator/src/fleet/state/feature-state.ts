import type { HostId } from '@drover/protocol'

/** How a feature forgets what it holds about a host or a cluster that is gone. */
type CleanUp<T> = {
  readonly onHostRemoved?: (value: T, host: HostId) => void
  readonly onClusterDeleted?: (value: T, cluster: string) => void
}

type StoredFeatureState = {
  readonly value: unknown
  readonly onHostRemoved: (host: HostId) => void
  readonly onClusterDeleted: (cluster: string) => void
}

/** The state of each feature that has been used so far, by the function that creates it. */
export type FeatureStates = Map<() => unknown, StoredFeatureState>

/** Returns a feature's part of the fleet state. */
export type FeatureState<T> = (state: { readonly features: FeatureStates }) => T

/**
 * Declares state that belongs to one feature, so that the fleet state needn't know it. It is created on first
 * use, and lasts as long as the fleet state.
 */
export const defineFeatureState =
  <T>(create: () => T, { onHostRemoved, onClusterDeleted }: CleanUp<T> = {}): FeatureState<T> =>
  ({ features }) => {
    const stored = features.get(create)
    if (stored !== undefined) return stored.value as T
    const value = create()
    features.set(create, {
      value,
      onHostRemoved: (host) => onHostRemoved?.(value, host),
      onClusterDeleted: (cluster) => onClusterDeleted?.(value, cluster),
    })
    return value
  }

/** The clean-up of a map by host or by cluster name. */
export const deleteKey = <K>(map: Map<K, unknown>, key: K): void => void map.delete(key)
