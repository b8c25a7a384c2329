import { type Finding, say } from '@drover/protocol'
import { finding } from '../core/planner/findings/finding.ts'
import { addressesText } from '../core/planner/settle/address.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { membersOf, type World } from '../world/world.ts'

/** Reports each host that no longer has its node address on the interface that k3s is configured to use. */
export const findLostAddresses = (world: World, { settled }: ClusterRow): readonly Finding[] =>
  membersOf(world, settled.roles).flatMap(({ id, name: host, inventory }) => {
    const [place, nics] = [settled.node[id], inventory.sections.network?.nics]
    if (place === undefined || nics === undefined) return []
    const addresses = nics.flatMap((nic) => nic.addresses)
    if (addresses.some(({ ip, iface }) => ip === place.ip && iface === place.iface)) return []
    const has = addressesText({ addresses, defaultInterface: null })
    return [finding('asks', say('finding.address-gone', { host, ...place, has }), [id])]
  })
