import { type Request, RequestIdSchema, type RequestKind, REQUESTS, STEPS } from '@drover/protocol'
import { needsApproval } from '../../../packages/coordinator/src/core/planner/requests.ts'
import { buildRequest } from '../builders/request.ts'
import { clusterNamed, nextId, type HarnessCluster } from '../planner-harness/harness.ts'
import type { ScenarioCommand } from './command.ts'
import { draftPlan } from './spec-command.ts'

const SHA256 = 'c'.repeat(64)

/** `from` is `copy` when the host no longer has the snapshot but the coordinator has a backup. */
const paramsOf = (
  cluster: HarnessCluster,
  kind: Request['kind'],
  { snapshot, from }: { readonly snapshot: string; readonly from: string },
): object => {
  const copy = { ...STEPS['snapshot.fetch'].example.snapshot, name: snapshot, sha256: SHA256 }
  if (kind === 'restore') return { snapshot, sha256: SHA256, ...(from === 'copy' ? { fetch: copy } : {}) }
  return kind === 'delete-snapshot' ? { snapshot, host: cluster.resolved?.seed ?? '' } : {}
}

/**
 * Requests a one-time operation, such as a snapshot, and prints its plan if it needs approval. A restore is
 * planned with the cluster's restore generation (incarnation) raised by one.
 */
export const requestOperationCommand: ScenarioCommand = {
  name: 'ask',
  example: 'ask restore home manual-aaaaaaaaaaaaaaab',
  run: (harness, { words: [word = '', name, snapshot = '', from = ''] }) => {
    const cluster = clusterNamed(harness, name)
    if (!Object.hasOwn(REQUESTS, word)) throw new Error(`nobody can ask for ${word}`)
    const kind = word as RequestKind
    const params = paramsOf(cluster, kind, { snapshot, from })
    const id = RequestIdSchema.parse(nextId(harness, 'req'))
    const request: Request = { ...buildRequest(kind, params), id, askedAt: harness.now }
    cluster.requests = [...cluster.requests, request]
    if (!needsApproval(request)) return ''
    const now = cluster.resolved?.incarnation ?? 1
    cluster.incarnation = kind === 'restore' ? now + 1 : now
    return draftPlan(harness, cluster, { spec: cluster.spec })
  },
}
