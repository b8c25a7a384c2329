// A host that a restore has replaced runs a second copy of the cluster when it boots, at the address that
// clients may still use.
import { type Action, createMessage, type HostId, type HostView } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import type { OwnFactsLookup } from '../addons/unrecorded-manifests.ts'
import { serverIdsOf } from '../cluster-state/members.ts'
import type { ApprovedConfig } from '../desired-state/addon-file.ts'

/**
 * True if a host outside the cluster has k3s with data that a server has since replaced. Until the restored
 * cluster has started, the old one may be the only copy.
 */
export const hasSupersededK3s = (
  { spec, resolved }: ApprovedConfig,
  id: HostId,
  factsOf: OwnFactsLookup,
): boolean => {
  const { claim, k3s } = factsOf(id) ?? {}
  if (!k3s || claim?.cluster !== spec.cluster || Object.hasOwn(resolved.roles, id)) return false
  return (
    claim.incarnation < resolved.incarnation &&
    serverIdsOf(resolved.roles)
      .flatMap((server) => factsOf(server)?.k3s ?? [])
      .some(({ wasActive, incarnation }) => wasActive && incarnation > claim.incarnation)
  )
}

/**
 * Returns the step that stops and disables a connected host's k3s and stops its pods, if the restore's plan
 * said so. A stopped k3s needs it too, because its pods outlive it.
 */
export const decideReplacedHostStop = (
  cluster: ApprovedConfig,
  { id, name }: Pick<HostView, 'name'> & { readonly id: HostId },
  factsOf: OwnFactsLookup,
): Action | null => {
  const { lost, incarnation, seed } = cluster.resolved
  if (lost?.[id]?.onlyStops !== true || !hasSupersededK3s(cluster, id, factsOf)) return null
  const params = { cluster: cluster.spec.cluster, incarnation, seed }
  const why = createMessage('why.replaced-host', { host: name })
  return factsOf(id)?.k3s?.role === 'server'
    ? makeAction(['k3s.set-aside', id], { ...params, stopsPods: true }, why)
    : makeAction(['k3s.stop-pods', id], params, why)
}
