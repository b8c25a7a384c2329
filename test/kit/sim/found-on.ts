import { DROVER, type ExistingK3s, type HostStateSection, K3S } from '@drover/protocol'
import { createHash } from 'node:crypto'
import { parse } from 'yaml'
import { caNow, configOf, MEMBER, settingsOn } from './datastore.ts'
import { textOf } from './disk.ts'
import type { Machine, SimWorld } from './world.ts'

/** Returns the startup flags that k3s records on its Node. */
const flagsOf = (machine: Machine): ExistingK3s['flags'] =>
  Object.fromEntries(
    Object.entries((parse(settingsOn(machine)) ?? {}) as Record<string, unknown>).map(([flag, value]) => [
      flag,
      [value].flat().map(String),
    ]),
  )

const isServer = ({ units }: Machine): boolean => units.get('k3s')?.active === 'active'

/** Finds a server of the machine's cluster, which is where an agent gets its CA. */
const serverOf = ({ machines }: SimWorld, { k3s }: Machine): Machine | undefined =>
  machines.find((one) => isServer(one) && (k3s?.store ?? null) !== null && one.k3s?.store === k3s?.store) ??
  machines.find(isServer)

const hashOf = ({ disk }: Machine): string =>
  createHash('sha256')
    .update(textOf(disk, K3S.binary) ?? '')
    .digest('hex')

/** The fields that only a server reports. */
const ofServer = ({ disk, k3s }: Machine): Pick<ExistingK3s, 'datastore' | 'nodes'> => ({
  datastore: disk.has(MEMBER) ? 'etcd' : 'sqlite',
  nodes: [...(k3s?.store?.nodes.keys() ?? [])],
})

const isRunning = ({ units }: Machine): boolean =>
  [...units.values()].some(({ active }) => active === 'active')

/** Returns the inventory fields for a k3s that Drover doesn't manage. Empty if the machine has none. */
export const foundOn = (
  world: SimWorld,
  machine: Machine,
): Partial<Pick<HostStateSection, 'existing' | 'foreignK3s'>> => {
  const { disk, name, ip } = machine
  if (disk.has(DROVER.installed) || disk.has(DROVER.claim) || !disk.has(K3S.binary)) return {}
  const server = serverOf(world, machine)
  if (!isRunning(machine) || server === undefined) return { foreignK3s: [K3S.binary] }
  const existing: ExistingK3s = {
    role: isServer(machine) ? 'server' : 'agent',
    version: configOf(machine).version,
    sha256: hashOf(machine),
    ca: caNow(server),
    node: name,
    ip,
    flags: flagsOf(machine),
    managers: [],
    ...(isServer(machine) ? ofServer(machine) : {}),
  }
  return { foreignK3s: [K3S.binary], existing }
}
