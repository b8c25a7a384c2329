import {
  type EtcdTiming,
  type ExistingK3s,
  type Finding,
  type HostId,
  say,
  type Settled,
} from '@drover/protocol'
import { finding } from '../findings/finding.ts'
import { existingOn } from '../servers/adopted.ts'
import type { SettleInput } from './settle-input.ts'

type Members = { readonly roles: ReadonlyMap<HostId, unknown>; readonly leaving: ReadonlySet<HostId> }

/**
 * Returns the adopted hosts: those with a running k3s if adoption was requested, and previously adopted ones
 * that haven't been wiped.
 */
export const adoptedHosts = (input: SettleInput, { roles, leaving }: Members): Pick<Settled, 'adopts'> => {
  const { previous, view } = input
  const ids = [...roles.keys()].filter((id) => {
    const host = view.hosts[id]
    if (host === undefined || leaving.has(id)) return false
    const runs = existingOn(host) !== undefined && host.own.claim === null
    const isKnown = previous?.adopts?.includes(id) === true
    return (runs && (isKnown || input.isAdoption === true)) || (isKnown && host.own.claim !== null)
  })
  return ids.length === 0 ? {} : { adopts: ids.toSorted() }
}

/**
 * If adoption is requested but no host reports a running k3s, the plan would create a new cluster. Each
 * server gets a fatal finding instead.
 */
export const findNoneToAdopt = (
  { isAdoption, view }: SettleInput,
  { roles, adopts }: Pick<Settled, 'roles' | 'adopts'>,
): readonly Finding[] =>
  isAdoption !== true || adopts !== undefined
    ? []
    : (Object.keys(roles) as HostId[])
        .filter((id) => roles[id] === 'server')
        .map((id) => finding('fatal', say('finding.adopt.none', { host: view.hosts[id]?.name ?? id }), [id]))

/** Returns the k3s on a host if it is still to be adopted. */
export const runningOn = (
  { view }: Pick<SettleInput, 'view'>,
  adopts: readonly HostId[] | undefined,
  id: HostId,
): ExistingK3s | undefined => {
  const host = view.hosts[id]
  return host === undefined || host.own.claim !== null || adopts?.includes(id) !== true
    ? undefined
    : existingOn(host)
}

/** Returns an adopted Node's address and interface, or null if the host no longer has that address. */
export const placeOfNode = (
  { view }: Pick<SettleInput, 'view'>,
  id: HostId,
  { ip }: ExistingK3s,
): Settled['node'][HostId] | null => {
  const found = view.hosts[id]?.measured?.value.addresses.find((address) => address.ip === ip)
  return found === undefined ? null : { ip, iface: found.iface }
}

const msOf = ({ flags }: ExistingK3s, name: string): number | null => {
  const value = flags['etcd-arg']?.find((arg) => arg.startsWith(`${name}=`))?.slice(name.length + 1)
  return value !== undefined && /^\d{1,6}$/.test(value) ? Number(value) : null
}

/** Returns the etcd timing that the running k3s was configured with, if any. */
export const timingOf = (existing: ExistingK3s): Partial<EtcdTiming> => {
  const [heartbeatMs, electionMs] = [msOf(existing, 'heartbeat-interval'), msOf(existing, 'election-timeout')]
  return { ...(heartbeatMs === null ? {} : { heartbeatMs }), ...(electionMs === null ? {} : { electionMs }) }
}
