import { createMessage, type Finding, formatNameList, type Time } from '@drover/protocol'
import { type ClaimBinding, claimNameOf } from '@drover/protocol/volumes'
import { readClaims } from '../../backups/volumes/read-claims.ts'
import { volumesOf } from '../../backups/volumes/volume-state.ts'
import { finding } from '../../core/planner/finding.ts'
import { bindingsNewerThan } from '../../core/volumes/bindings.ts'
import type { OperationDeps } from '../../fleet/context.ts'
import { inspectingServersOf, isApiReady } from '../../hosts/queries/inspect-cluster.ts'
import type { ClusterRow } from '../../store/clusters.ts'

type PlannedBindings = {
  readonly params: { bindings?: ClaimBinding[] }
  readonly findings: readonly Finding[]
}

/** Returns the claims that keep their volumes in a snapshot's restore. Call it without the global lock. */
export const planBindings = async (
  context: OperationDeps,
  cluster: ClusterRow,
  snapshotAt: Time,
): Promise<PlannedBindings> => {
  if (inspectingServersOf(context, cluster).some(isApiReady)) await readClaims(context, cluster)
  const bindings = bindingsNewerThan(volumesOf(context.state, cluster).bindings, snapshotAt)
  if (bindings.length === 0) return { params: {}, findings: [] }
  const claims = formatNameList(bindings.map(({ claim }) => claimNameOf(claim)))

  return {
    params: { bindings },
    findings: [finding('note', createMessage('finding.volumes-rebound', { claims }))],
  }
}
