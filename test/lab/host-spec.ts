import { createHash, randomBytes } from 'node:crypto'
import type { GuestSpec } from './guest/image.ts'
import type { Bridge, LabHostState, PluggedNic } from './lab-state.ts'
import { firstBridge, withLastAddressPart } from './network.ts'
import type { DebianSuite } from './root-image.ts'

/** A lab host's NIC. By default, addresses are numbered from 11 and the MAC is generated and stable. */
export interface NicSpec {
  readonly bridge: string
  /** The prefix length is optional and defaults to the bridge's. */
  readonly address?: string
  readonly mac?: string
}

/** Describes a lab host to create. */
export interface HostSpec {
  readonly name: string
  /** Boots a QEMU guest instead of a container. */
  readonly guest?: GuestSpec
  /** Defaults to one NIC on the first bridge. The default route uses the first NIC. */
  readonly nics?: readonly NicSpec[]
  /** 32 hex digits. Defaults to a random ID, or to the source host's ID with `copyOf`. */
  readonly machineId?: string
  /** Set to false for a host with no route out of its networks, as in an air gap. */
  readonly defaultRoute?: false
  /** Mounts this machine's Node.js binary and etcd in `/usr/lib/drover-lab`. The fake k3s needs both. */
  readonly node?: boolean
  /** Adds what a real k3s needs in a lab host. */
  readonly k3sReal?: boolean
  /** Set to false for a real k3s that pulls its images, instead of having those of K3S_IMAGES. */
  readonly images?: boolean
  /** The Debian release. Defaults to bookworm for a container, and to trixie for a guest. */
  readonly suite?: DebianSuite
  /** Extra Debian packages to preinstall, e.g. `keepalived`. */
  readonly installed?: readonly string[]
  /** A script that changes the host's image once. It runs in a chroot, where apt reaches the mirror `$MIRROR`. */
  readonly imageScript?: string
  /** Paths to remove from the image on this host, e.g. `/usr/bin/xz`. */
  readonly without?: readonly string[]
  /** Another container, powered off or idle, whose files and machine-id are cloned. */
  readonly copyOf?: string
}

/** The lab that a host is added to: its name, bridges and existing hosts. */
export interface LabTopology {
  readonly lab: string
  readonly bridges: readonly Bridge[]
  readonly others: readonly LabHostState[]
}

const firstNumber = 11

/** Fills in the defaults of a host spec. `index` numbers the lab's hosts from 1 and is never reused. */
export function resolveHostSpec(
  spec: HostSpec,
  index: number,
  { lab, bridges, others }: LabTopology,
): LabHostState {
  const copied = others.find((state) => state.name === spec.copyOf)?.machineId
  const nics = spec.nics ?? [{ bridge: firstBridge(bridges).name }]
  const plug = (nic: NicSpec, position: number): PluggedNic => ({
    bridge: nic.bridge,
    address: addressOf(nic, bridges, index),
    port: `h${index}n${position}`,
    name: `eth${position}`,
    mac: nic.mac ?? stableMac(`${lab} ${index} ${position}`),
  })
  const machineId = spec.machineId ?? copied ?? randomBytes(16).toString('hex')
  return {
    name: spec.name,
    index,
    machineId,
    nics: nics.map(plug),
    ...(spec.guest === undefined ? {} : { guest: spec.guest }),
  }
}

function addressOf(nic: NicSpec, bridges: readonly Bridge[], index: number): string {
  const bridge = bridges.find((candidate) => candidate.name === nic.bridge)
  if (bridge === undefined) throw new Error(`the lab has no bridge "${nic.bridge}"`)
  if (nic.address === undefined) return withLastAddressPart(bridge.address, firstNumber - 1 + index)
  return nic.address.includes('/') ? nic.address : `${nic.address}/${bridge.address.split('/')[1] ?? ''}`
}

// Derives a locally administered MAC address that is the same on every boot, like a real NIC's.
function stableMac(of: string): string {
  const bytes = createHash('sha256').update(of).digest().subarray(0, 5)
  return ['02', ...[...bytes].map((byte) => byte.toString(16).padStart(2, '0'))].join(':')
}
