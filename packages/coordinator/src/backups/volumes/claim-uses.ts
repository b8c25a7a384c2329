// Asks the cluster what the steps of a restore or a move will meet.
import { createMessage, DroverError, type Finding, formatNameList } from '@drover/protocol'
import type { ClaimUse } from '@drover/protocol/inspections'
import { claimNameOf, type ClaimRef } from '@drover/protocol/volumes'
import { findCurrentServer } from './inspect-claim.ts'
import { readMissing } from './read-claims.ts'
import { finding } from '../../core/planner/finding.ts'
import { findHostTies } from '../../core/planner/restore/claim-effects.ts'
import type { Context } from '../../fleet/context.ts'
import { inspectingServersOf, inspectServer } from '../../hosts/queries/inspect-cluster.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'

const CLAIMS_PER_QUESTION = 50

type Destination = { readonly claim: ClaimRef; readonly node: string }

/** `byClaim` is empty if the cluster doesn't report the uses, and `findings` then says so. */
export type ClaimUses = {
  readonly byClaim: ReadonlyMap<string, ClaimUse>
  readonly findings: readonly Finding[]
}

const OLD_AGENT_EFFECT =
  "the plan doesn't know what uses these claims, a claim loses its field managers, and clients can reach a database while its dump is loaded unchecked"

export const readClaimUses = async (
  context: Context,
  cluster: ClusterRow,
  destinations: readonly Destination[],
): Promise<ClaimUses> => {
  const byClaim = new Map<string, ClaimUse>()
  const server = findCurrentServer(context, cluster)
  if (server === undefined && destinations.length > 0) {
    const hosts = formatNameList(inspectingServersOf(context, cluster).map(({ name }) => name))
    const message = createMessage('finding.volume-old-agents', { hosts, effect: OLD_AGENT_EFFECT })
    return { byClaim, findings: [finding('asks', message)] }
  }
  let left = destinations.map(({ claim: { namespace, name }, node }) => ({
    claim: { namespace, name },
    node,
  }))
  while (server !== undefined && left.length > 0) {
    const params = { claims: left.slice(0, CLAIMS_PER_QUESTION) }
    const { report, error } = await inspectServer(context, server, { topic: 'claim-users', params })
    if (report === null) {
      const args = { what: 'what uses these claims', cluster: cluster.name, why: error }
      return { byClaim, findings: [finding('note', createMessage('finding.not-inspected', args))] }
    }
    for (const use of report.claims) byClaim.set(use.claim, use)
    const rest = left.filter(({ claim }) => !byClaim.has(claimNameOf(claim)))
    if (rest.length === left.length)
      throw new DroverError('resource.conflict', `${server.name} sent an empty report`)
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
