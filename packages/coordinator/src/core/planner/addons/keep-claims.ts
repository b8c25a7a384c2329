// Helm deletes a claim that a chart's new version or values no longer render. Nobody can tell that before Helm
// has run, so every change of a chart first makes Helm keep its claims.
import {
  createMessage,
  parseManifestHeader,
  type PlannerInput,
  type RuleResult,
  hasProgress,
} from '@drover/protocol'
import { restoreProgressKeyOf } from '@drover/protocol/volumes'
import { makeAction } from '../actions/action.ts'
import { decideForMember } from '../actions/rule-results.ts'
import { isReachable } from '../cluster-state/freshness.ts'
import type { Member } from '../cluster-state/members.ts'
import type { AddonManifest } from './index.ts'

/** True for a chart add-on's file, and for a user's manifest with a HelmChart. */
export const hasCharts = ({ text }: AddonManifest): boolean =>
  (parseManifestHeader(text)?.charts.length ?? 0) > 0

/** `holders` has the servers with an earlier version of the manifest. */
export const keepClaims = (
  input: PlannerInput,
  holders: readonly Member[],
  manifest: AddonManifest,
): RuleResult => {
  const { name, sha256 } = manifest
  const discarded = [...(input.resolved.discardedClaims ?? [])]
  const params = { cluster: input.spec.cluster, name, manifest: sha256, discarded }
  const isDone = hasProgress(input.view.facts.answered?.value, restoreProgressKeyOf('volume.keep', params))
  const server = holders.find((one) => isReachable(input, one)) ?? holders[0]
  if (server === undefined || isDone || !hasCharts(manifest)) return { kind: 'done' }
  const action = makeAction(['volume.keep', server.id], params, createMessage('why.volume.keep'))
  return decideForMember(input, server, { ...action, authority: { kind: 'spec' } })
}
