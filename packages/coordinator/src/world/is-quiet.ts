import { canonicalJson, type Forecast, type Json } from '@drover/protocol'
import { openRequests, type World } from './world.ts'

/**
 * Whether approving a plan would change nothing: it has no steps, the cluster already has its spec, and no
 * deletion is pending. Going back to an earlier spec or cancelling a deletion needs approval even when no
 * host has to change.
 */
export const isQuiet = (world: World, content: Forecast): boolean => {
  if (content.phases.some((phase) => phase.lines.length > 0)) return false
  const cluster = world.clusters.get(content.cluster)
  if (cluster === undefined) return true
  // Both executing a deletion and withdrawing a pending one need approval.
  if (openRequests(world, cluster.name).some(({ kind }) => kind === 'delete-cluster')) return false
  // A changed version alias needs approval even for the same release, because an approved alias keeps that
  // release pinned.
  return (
    cluster.settled.versionWord === content.settled.versionWord &&
    textOf(cluster.spec) === textOf(content.spec)
  )
}

const textOf = (spec: Forecast['spec']): string => canonicalJson(spec as unknown as Json)
