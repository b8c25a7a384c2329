// Asks the cluster what the steps of a restore or a move will meet.
import { createMessage, DroverError, type Finding } from '@drover/protocol'
import type { ClaimUse } from '@drover/protocol/inspections'
import { claimNameOf, type ClaimRef } from '@drover/protocol/volumes'
import { readMissing } from './read-claims.ts'
import { finding } from '../../core/planner/finding.ts'
import { findHostTies } from '../../core/planner/restore/claim-effects.ts'
import type { Context } from '../../fleet/context.ts'
import { inspectingServersOf, inspectAnyServer } from '../../hosts/queries/inspect-cluster.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'

const CLAIMS_PER_QUESTION = 50

type Destination = { readonly claim: ClaimRef; readonly node: string }

/** `byClaim` is empty if the cluster doesn't report the uses, and `findings` then says so. */
export type ClaimUses = {
  readonly byClaim: ReadonlyMap<string, ClaimUse>
  readonly findings: readonly Finding[]
}

export const readClaimUses = async (
  context: Context,
  cluster: ClusterRow,
  destinations: readonly Destination[],
): Promise<ClaimUses> => {
  const byClaim = new Map<string, ClaimUse>()
  const servers = inspectingServersOf(context, cluster).slice(0, 1)
  let left = destinations.map(({ claim: { namespace, name }, node }) => ({
    claim: { namespace, name },
    node,
  }))
  while (left.length > 0) {
    const params = { claims: left.slice(0, CLAIMS_PER_QUESTION) }
    const { report, error } = await inspectAnyServer(context, servers, { topic: 'claim-users', params })
    if (report === null) {
      const args = { what: 'what uses these claims', cluster: cluster.name, why: error }
      return { byClaim, findings: [finding('note', createMessage('finding.not-inspected', args))] }
    }
    for (const use of report.claims) byClaim.set(use.claim, use)
    const rest = left.filter(({ claim }) => !byClaim.has(claimNameOf(claim)))
    if (rest.length === left.length)
      throw new DroverError('resource.conflict', `a server of ${cluster.name} sent an empty report`)
    left = rest
  }
  return { byClaim, findings: [] }
}

/** Names what a claim's pods would lack on another host. */
export const checkHostTies = async (
  context: Context,
  use: ClaimUse | undefined,
  host: HostRow,
): Promise<readonly Finding[]> => {
  if (use === undefined) return []
  const paths = use.ties.flatMap(({ kind, value }) => (kind === 'host-path' ? value : []))
  const missing = paths.length === 0 ? null : await readMissing(context, host, paths)
  return findHostTies(use, {
    host: host.name,
    missingPaths: new Set(missing?.flatMap((at) => paths[at] ?? [])),
  })
}
