import { DROVER_LAYOUT, type ExistingK3s, type HostStateSection, K3S_LAYOUT } from '@drover/protocol'
import { createHash } from 'node:crypto'
import { parse } from 'yaml'
import { caHashOfServer, readSimK3sConfig, MEMBER_FILE, readK3sConfigText } from './datastore.ts'
import { readDiskText } from './disk.ts'
import type { SimMachine, Simulation } from './simulation.ts'

/** Returns the startup flags that k3s records on its Node. */
const flagsOf = (machine: SimMachine): ExistingK3s['flags'] =>
  Object.fromEntries(
    Object.entries((parse(readK3sConfigText(machine)) ?? {}) as Record<string, unknown>).map(
      ([flag, value]) => [flag, [value].flat().map(String)],
    ),
  )

const isServer = ({ units }: SimMachine): boolean => units.get('k3s')?.active === 'active'

/** Finds a server of the machine's cluster, which is where an agent gets its CA. */
const serverOf = ({ machines }: Simulation, { k3s }: SimMachine): SimMachine | undefined =>
  machines.find((one) => isServer(one) && (k3s?.store ?? null) !== null && one.k3s?.store === k3s?.store) ??
  machines.find(isServer)

const hashOf = ({ disk }: SimMachine): string =>
  createHash('sha256')
    .update(readDiskText(disk, K3S_LAYOUT.binary) ?? '')
    .digest('hex')

/** The fields that only a server reports. */
const serverFieldsOf = ({ disk, k3s }: SimMachine): Pick<ExistingK3s, 'datastore' | 'nodes'> => ({
  datastore: disk.has(MEMBER_FILE) ? 'etcd' : 'sqlite',
  nodes: [...(k3s?.store?.nodes.keys() ?? [])],
})

const isRunning = ({ units }: SimMachine): boolean =>
  [...units.values()].some(({ active }) => active === 'active')

/** Returns the inventory fields for a k3s that Drover doesn't manage. Empty if the machine has none. */
export const detectExistingK3s = (
  sim: Simulation,
  machine: SimMachine,
): Partial<Pick<HostStateSection, 'existing' | 'foreignK3s'>> => {
  const { disk, name, ip } = machine
  if (disk.has(DROVER_LAYOUT.installed) || disk.has(DROVER_LAYOUT.claim) || !disk.has(K3S_LAYOUT.binary))
    return {}
  const server = serverOf(sim, machine)
  if (!isRunning(machine) || server === undefined) return { foreignK3s: [K3S_LAYOUT.binary] }
  const existing: ExistingK3s = {
    role: isServer(machine) ? 'server' : 'agent',
    version: readSimK3sConfig(machine).version,
    sha256: hashOf(machine),
    ca: caHashOfServer(server),
    node: name,
    ip,
    flags: flagsOf(machine),
    managers: [],
    files: [],
    ...(isServer(machine) ? serverFieldsOf(machine) : {}),
  }
  return { foreignK3s: [K3S_LAYOUT.binary], existing }
}
