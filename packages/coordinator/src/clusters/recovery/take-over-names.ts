// A reinstalled machine takes over its old name when its recovery is approved. Until then, the plan is made and
// checked against a state in which that has happened.
import type { RequestParams } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { emptyFleetState, type FleetState } from '../../fleet/state/fleet-state.ts'
import { nodeNameOfHost } from '../../fleet/state/host-name.ts'
import { hostByName } from '../../fleet/state/queries.ts'
import type { Changes } from '../../store/changes.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { inheritedOperatorLabels } from '../../store/operator-inputs.ts'
import { firstFreeName } from '../../core/planner/cluster-state/names.ts'

export type Reinstalled = RequestParams<'recover'>['reinstalled']

/** The old record stays, so that the old disk is noticed if it ever boots again. */
export const retiredNameOf = (state: FleetState, { name }: HostRow): string =>
  firstFreeName(`${name.slice(0, 50)}-old`, (one) => hostByName(state, one) !== null)

/** The old host comes first, because names are unique. */
const renamedHostsOf = (state: FleetState, reinstalled: Reinstalled): readonly HostRow[] =>
  reinstalled.flatMap(({ id, was }) => {
    const successor = state.hosts.get(id)
    const old = state.hosts.get(was)
    if (successor === undefined || old === undefined) return []
    return [
      { ...old, name: retiredNameOf(state, old) },
      { ...successor, name: old.name, labels: { ...successor.labels, ...old.labels }, admittedBy: undefined },
    ]
  })

/** The Nodes of the old hosts keep their names until they are deleted. */
const withOldNodeNames = (state: FleetState, cluster: ClusterRow, reinstalled: Reinstalled): ClusterRow => {
  const { resolved } = cluster
  const named = reinstalled.flatMap(({ was }) => {
    const old = state.hosts.get(was)
    const node = resolved.node[was]
    return old && node ? [[was, { ...node, name: nodeNameOfHost(resolved, old) }] as const] : []
  })
  return { ...cluster, resolved: { ...resolved, node: { ...resolved.node, ...Object.fromEntries(named) } } }
}

/** Returns a context for planning. Nothing may commit a host or a cluster through it. */
export const withNamesTakenOver = <D extends Pick<Context, 'state'>>(
  context: D,
  cluster: string,
  recovery: { readonly reinstalled: Reinstalled } | undefined,
): D => {
  const { reinstalled = [] } = recovery ?? {}
  if (reinstalled.length === 0) return context
  const { state } = context
  const { hosts, clusters } = emptyFleetState()
  for (const host of [...state.hosts.values(), ...renamedHostsOf(state, reinstalled)])
    hosts.set(host.id, host)
  for (const [name, row] of state.clusters)
    clusters.set(name, name === cluster ? withOldNodeNames(state, row, reinstalled) : row)
  return { ...context, state: { ...state, hosts, clusters } }
}

export const nameChangesOf = async (
  { db, state }: Pick<Context, 'db' | 'state'>,
  reinstalled: Reinstalled,
): Promise<Required<Pick<Changes, 'hosts' | 'settings'>>> => {
  const settings = []
  for (const { id, was } of reinstalled)
    settings.push(...(await inheritedOperatorLabels(db, id, { from: [id, was] })))
  return { hosts: renamedHostsOf(state, reinstalled), settings }
}
