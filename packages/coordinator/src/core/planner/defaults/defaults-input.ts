import type { Finding, HostId, HostView, ResolvedConfig } from '@drover/protocol'
import type { InspectionReport } from '@drover/protocol/inspections'
import { hasPublicAddress, type HostExposure } from '@drover/protocol/net'
import { hasMoved } from '../addresses/address-moves.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'
import { targetRolesOf } from '../cluster-state/role-changes.ts'
import { frontEndOf } from '../firewall/firewall-state.ts'
import { hasPublicPodTraffic } from './public-pod-traffic.ts'

/** A spec as it was written, with a preview of its roles and addresses. */
export type DefaultsInput = ResolveInput & {
  readonly resolved: ResolvedConfig
  /** Set if nobody has reviewed new defaults for this plan. An existing cluster then keeps what it has. */
  readonly keepsDefaults: boolean
}

/** What the hosts have answered. A string says why there is no report. */
export type DefaultsReports = {
  readonly listeners: ReadonlyMap<HostId, InspectionReport<'listeners'> | string>
  readonly served: InspectionReport<'served-ports'> | string
  /** The Ready Nodes that aren't Drover's hosts, which its firewall would cut off. */
  readonly otherNodes: readonly string[]
  /** Why the running pods may not fit beside a memory reserve. */
  readonly reserveObstacle?: string | undefined
}

/** Values for the fields that a spec omits, and what the plan says about them. */
export type Choices = {
  readonly values: readonly { readonly path: readonly string[]; readonly value: unknown }[]
  readonly findings: readonly Finding[]
}

export const NO_CHOICES: Choices = { values: [], findings: [] }

export type PlannedHost = HostView & { readonly id: HostId; readonly isJoining: boolean }

/** Returns the hosts that the cluster has once the plan is done. */
export const plannedHostsOf = ({ resolved, previous, view }: DefaultsInput): readonly PlannedHost[] =>
  (Object.keys(targetRolesOf(resolved)) as HostId[]).flatMap((id) => {
    const host = view.hosts[id]
    const isJoining = previous?.roles[id] === undefined && resolved.adopts?.includes(id) !== true
    return host === undefined ? [] : { ...host, id, isJoining }
  })

export const isNewCluster = ({ previous, isAdoption }: DefaultsInput): boolean =>
  previous === null && isAdoption !== true

/**
 * True if the cluster may get defaults that restart k3s or close ports. An adoption restarts nothing, and
 * neither should a plan that has to repair the cluster first.
 */
export const mayAddDefaults = (input: DefaultsInput): boolean => {
  const { previous, view, keepsDefaults } = input
  if (previous === null) return isNewCluster(input)
  const isWorking = ({ id, online, own }: PlannedHost): boolean =>
    online.value && own.k3s?.state === 'active' && !hasMoved({ resolved: previous, view }, id)
  return !keepsDefaults && plannedHostsOf(input).every((host) => host.isJoining || isWorking(host))
}

export const exposureOf = (input: DefaultsInput, { id, measured, own }: PlannedHost): HostExposure => ({
  hasPublicAddress: hasPublicAddress(measured?.value.addresses),
  hasOwnFirewall: frontEndOf(own.firewall) !== undefined,
  isNodePublic: hasPublicPodTraffic(input, id, measured?.value.addresses),
  lacksWireguard: measured?.value.modules?.['wireguard'] === 'missing',
})
