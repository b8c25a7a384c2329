// A reinstalled machine takes over its old name when its recovery is approved. Until then, the plan is made and
// checked against a state in which that has happened.
import { nodeIpFromConfig, type RequestParams, type ResolvedConfig } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { emptyFleetState, type FleetState } from '../../fleet/state/fleet-state.ts'
import { nodeNameOfHost } from '../../fleet/state/host-name.ts'
import { hostByName } from '../../fleet/state/queries.ts'
import { hasJoinedAs } from '../../fleet/state/reinstalled-hosts.ts'
import type { Changes } from '../../store/changes.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { inheritedOperatorLabels } from '../../store/operator-inputs.ts'
import { firstFreeName } from '../../core/planner/cluster-state/names.ts'

export type Reinstalled = RequestParams<'recover'>['reinstalled']

/** The old record stays, so that the old disk is noticed if it ever boots again. */
export const retiredNameOf = (state: FleetState, name: string): string =>
  firstFreeName(`${name.slice(0, 50)}-old`, (one) => hostByName(state, one) !== null)

/** The old host comes first, because names are unique. */
const renamedHostsOf = (state: FleetState, reinstalled: Reinstalled): readonly HostRow[] =>
  reinstalled.flatMap(({ id, was }) => {
    const successor = state.hosts.get(id)
    const old = state.hosts.get(was)
    if (successor === undefined || old === undefined) return []
    return [
      { ...old, name: retiredNameOf(state, old.name) },
      { ...successor, name: old.name, labels: { ...successor.labels, ...old.labels }, admittedBy: undefined },
    ]
  })

const addressOf = ({ facts, inventory }: HostRow): { ip: string; iface: string } | undefined => {
  const configured = nodeIpFromConfig(facts?.value.facts.config?.text ?? '')
  const addresses = inventory.sections.network?.nics.flatMap((nic) => nic.addresses)
  const address = addresses?.find(({ ip }) => ip === configured)
  return address && { ip: address.ip, iface: address.iface }
}

/**
 * The old host's Node keeps its name until it is deleted. If the successor has joined as that Node already,
 * it gets the old host's role instead, and nothing is left to delete.
 */
const withNodeOfOldHost = (
  state: FleetState,
  resolved: ResolvedConfig,
  { id, was }: Reinstalled[number],
): ResolvedConfig => {
  const successor = state.hosts.get(id)
  const old = state.hosts.get(was)
  const { [was]: role, ...roles } = resolved.roles
  const { [was]: node, ...nodes } = resolved.node
  if (!successor || !old || !role || !node) return resolved
  if (!hasJoinedAs(state, successor, old))
    return {
      ...resolved,
      node: { ...resolved.node, [was]: { ...node, name: nodeNameOfHost(resolved, old) } },
    }
  return {
    ...resolved,
    seed: resolved.seed === was ? id : resolved.seed,
    roles: { ...roles, [id]: role },
    node: { ...nodes, [id]: { ...node, ...addressOf(successor) } },
    lost: { ...resolved.lost, [was]: { role, at: successor.enrolledAt, keepsVolumes: true } },
  }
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
  const takeOver = ({ resolved }: ClusterRow): ResolvedConfig =>
    reinstalled.reduce((config, pair) => withNodeOfOldHost(state, config, pair), resolved)
  for (const [name, row] of state.clusters)
    clusters.set(name, name === cluster ? { ...row, resolved: takeOver(row) } : row)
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
