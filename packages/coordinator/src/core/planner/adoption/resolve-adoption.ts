import {
  createMessage,
  type EtcdTiming,
  type ExistingK3s,
  type Finding,
  type HostId,
  type ResolvedConfig,
} from '@drover/protocol'
import { finding } from '../finding.ts'
import { existingK3sOn } from '../cluster-state/adoption-state.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'
import { serverIdsOf } from '../cluster-state/members.ts'

type Members = { readonly roles: ReadonlyMap<HostId, unknown>; readonly leaving: ReadonlySet<HostId> }

/** The adoption closes the files that exposed a token, so this is all that is left to show it. */
const resolveExposedTokens = (
  input: ResolveInput,
  adopts: readonly HostId[],
): Pick<ResolvedConfig, 'exposedTokens'> => {
  const { rotated = {}, exposedTokens } = input.previous ?? {}
  if (adopts.some((id) => k3sToAdoptOn(input, adopts, id)?.exposed !== undefined))
    return {
      exposedTokens: {
        'server-token': rotated['server-token'] ?? 0,
        'agent-token': rotated['agent-token'] ?? 0,
      },
    }
  return exposedTokens === undefined ? {} : { exposedTokens }
}

/**
 * Returns the hosts that count as adopted: those adopted earlier and not wiped since, plus those with a
 * running k3s if adoption was requested.
 */
export const resolveAdoptedHosts = (
  input: ResolveInput,
  { roles, leaving }: Members,
): Pick<ResolvedConfig, 'adopts' | 'exposedTokens'> => {
  const { previous, view } = input
  const ids = [...roles.keys()].filter((id) => {
    const host = view.hosts[id]
    if (host === undefined || leaving.has(id)) return false
    const runs = existingK3sOn(host) !== undefined && host.own.claim === null
    const isKnown = previous?.adopts?.includes(id) === true
    return (runs && (isKnown || input.isAdoption === true)) || (isKnown && host.own.claim !== null)
  })
  return { ...(ids.length === 0 ? {} : { adopts: ids.toSorted() }), ...resolveExposedTokens(input, ids) }
}

/**
 * If adoption is requested but no host reports a running k3s, the plan would create a new cluster. Each
 * server gets a fatal finding instead.
 */
export const checkNothingToAdopt = (
  { isAdoption, view }: ResolveInput,
  { roles, adopts }: Pick<ResolvedConfig, 'roles' | 'adopts'>,
): readonly Finding[] =>
  isAdoption !== true || adopts !== undefined
    ? []
    : serverIdsOf(roles).map((id) =>
        finding('fatal', createMessage('finding.adopt.none', { host: view.hosts[id]?.name ?? id }), [id]),
      )

/** Returns the k3s on a host if it is still to be adopted. */
export const k3sToAdoptOn = (
  { view }: Pick<ResolveInput, 'view'>,
  adopts: readonly HostId[] | undefined,
  id: HostId,
): ExistingK3s | undefined => {
  const host = view.hosts[id]
  return host === undefined || host.own.claim !== null || adopts?.includes(id) !== true
    ? undefined
    : existingK3sOn(host)
}

/** Returns an adopted Node's address and interface, or null if the host no longer has that address. */
export const adoptedNodeAddressOf = (
  { view }: Pick<ResolveInput, 'view'>,
  id: HostId,
  { ip }: ExistingK3s,
): ResolvedConfig['node'][HostId] | null => {
  const found = view.hosts[id]?.measured?.value.addresses.find((address) => address.ip === ip)
  return found === undefined ? null : { ip, iface: found.iface }
}

const msOf = ({ flags }: ExistingK3s, name: string): number | null => {
  const value = flags['etcd-arg']?.find((arg) => arg.startsWith(`${name}=`))?.slice(name.length + 1)
  return value !== undefined && /^\d{1,6}$/.test(value) ? Number(value) : null
}

/** Returns the etcd timing that the running k3s was configured with, if any. */
export const adoptedEtcdTimingOf = (existing: ExistingK3s): Partial<EtcdTiming> => {
  const heartbeatMs = msOf(existing, 'heartbeat-interval')
  const electionMs = msOf(existing, 'election-timeout')
  return { ...(heartbeatMs === null ? {} : { heartbeatMs }), ...(electionMs === null ? {} : { electionMs }) }
}
