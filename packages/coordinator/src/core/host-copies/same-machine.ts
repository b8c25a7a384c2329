import type { Inventory } from '@drover/protocol'

export type CoordinatorMachine = { readonly machineId: string | null; readonly addresses: readonly string[] }

export type HostMachine = {
  readonly machineId: string | null
  /** The address that its connection comes from. */
  readonly from: string
  readonly network: Inventory['network']
}

const hasSameLinks = ({ addresses }: CoordinatorMachine, { network }: HostMachine): boolean => {
  const links = (network?.nics ?? []).filter(
    (nic) => nic.addresses.length > 0 && (nic.physical || nic.name === network?.defaultRoute?.iface),
  )
  return links.length > 0 && links.every((nic) => nic.addresses.some(({ ip }) => addresses.includes(ip)))
}

/**
 * Whether a host is on the coordinator's machine, which takes two of three signs. Each alone can mislead:
 * clones of a template share the machine-id, a local proxy makes every connection local, and separate
 * networks reuse addresses.
 */
export const isSameMachine = (coordinator: CoordinatorMachine, host: HostMachine): boolean => {
  const hasSameId = host.machineId !== null && host.machineId === coordinator.machineId
  const isLocal =
    host.from.startsWith('127.') || host.from === '::1' || coordinator.addresses.includes(host.from)
  return (hasSameId && isLocal) || ((hasSameId || isLocal) && hasSameLinks(coordinator, host))
}
