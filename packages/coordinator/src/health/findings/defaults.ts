// The protections that an existing cluster doesn't get by itself.
import { createMessage, type Finding } from '@drover/protocol'
import { hasPublicAddress } from '@drover/protocol/net'
import { namedBackendOf } from '@drover/protocol/spec'
import { hasPublicPodTraffic } from '../../core/planner/defaults/public-pod-traffic.ts'
import { finding } from '../../core/planner/finding.ts'
import { notice } from './levels.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { memberHostsOf } from '../../fleet/state/queries.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { idsOf, formatHostNames } from '../../core/planner/cluster-state/names.ts'

const addressesOf = ({ inventory }: HostRow) =>
  inventory.sections.network?.nics.flatMap(({ addresses }) => addresses)

/** Reports public addresses that lack a firewall or encryption, unless the spec says so. */
export const findExposedHosts = (state: FleetState, cluster: ClusterRow): readonly Finding[] => {
  const { name, spec, resolved } = cluster
  const members = memberHostsOf(state, resolved.roles)
  const isOpen = (host: HostRow): boolean =>
    host.facts?.value.facts.firewall.inCharge === null && hasPublicAddress(addressesOf(host))
  const isPlain = (host: HostRow): boolean => hasPublicPodTraffic(cluster, host.id, addressesOf(host))
  const exposed = [
    ['finding.unprotected.ports', spec.firewall === undefined ? members.filter(isOpen) : []],
    [
      'finding.unprotected.traffic',
      members.length > 1 && namedBackendOf(spec) === undefined ? members.filter(isPlain) : [],
    ],
  ] as const
  return exposed.flatMap(([code, hosts]) => {
    const message = createMessage(code, { cluster: name, hosts: formatHostNames(hosts) })
    return hosts.length === 0 ? [] : finding('asks', message, idsOf(hosts))
  })
}

/** Every spec that has got its defaults has `followAddresses`. A template's boxes get theirs with a revision. */
export const findPendingDefaults = ({ name, spec, resolved }: ClusterRow): readonly Finding[] =>
  spec.network.followAddresses === undefined && resolved.template === undefined
    ? [notice('finding.defaults-pending', { cluster: name })]
    : []
