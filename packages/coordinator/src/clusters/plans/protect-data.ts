// A plan deletes a claim's data only if its request has named that claim.
import { createMessage, type Finding, type PlannerInput, type ResolvedConfig } from '@drover/protocol'
import { finding } from '../../core/planner/finding.ts'
import type { Context } from '../../fleet/context.ts'
import { planAddonClaims } from '../volumes/plan-addon-claims.ts'
import { planEvacuation } from '../volumes/plan-evacuation.ts'

type ProtectedConfig = { readonly resolved: ResolvedConfig; readonly findings: readonly Finding[] }

const describeDiscarded = (cluster: string, named: readonly string[], lost: readonly string[]): Finding[] =>
  [...Map.groupBy(named, (name) => lost.includes(name))].map(([isLost, names]) => {
    const claims = names.join(', ')
    return isLost
      ? finding('asks', createMessage('finding.claims-discarded', { claims }))
      : finding('note', createMessage('finding.claims-not-discarded', { claims, cluster }))
  })

/** Adds the moves that save the data of leaving hosts, and an error for each claim that would be lost unnamed. */
export const protectData = async (
  context: Context,
  { spec, resolved: planned }: Pick<PlannerInput, 'spec' | 'resolved'>,
  discardClaims: readonly string[],
): Promise<ProtectedConfig> => {
  const before = context.state.clusters.get(spec.cluster)
  if (before === undefined) return { resolved: planned, findings: [] }
  const named = [...new Set(discardClaims)].toSorted()
  const resolved = { ...planned, ...(named.length > 0 && { discardedClaims: named }) }
  const job = { context, cluster: { ...before, spec, resolved }, signal: new AbortController().signal }
  const { evacuation, findings, lost } = await planEvacuation(job, before)
  const addons = await planAddonClaims(job, before)
  // The approval gives up only the claims that the plan shows as lost.
  const discardedClaims = named.filter((name) => lost.includes(name) || addons.lost.includes(name))
  return {
    resolved: {
      ...planned,
      ...(discardedClaims.length > 0 && { discardedClaims }),
      ...(evacuation && { evacuation }),
    },
    findings: [...findings, ...addons.findings, ...describeDiscarded(spec.cluster, named, discardedClaims)],
  }
}
