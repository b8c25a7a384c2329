import type { HostFacts, HostMeasurements, AddonWithPackages } from '@drover/protocol'
import { BARE_HOST_FACTS, DEFAULT_HOST_MEASUREMENTS } from '../builders/host.ts'
import { hostIdOf } from '../builders/host-id.ts'
import { hostNamed, type PlannerHarness, type HarnessHost } from '../planner-harness/harness.ts'
import type { ScenarioCommand } from './command.ts'

const NUMBERS = ['cpus', 'memoryMb', 'fsyncP99Us', 'diskFreeMb', 'clockOffsetMs'] as const
const LISTS = ['usedPorts', 'foreignK3s'] as const

const makeHost = (harness: PlannerHarness, name: string): HarnessHost => ({
  id: hostIdOf(name),
  name,
  labels: {},
  arch: 'amd64',
  state: undefined,
  online: true,
  silent: false,
  seenAt: harness.now,
  cluster: null,
  measured: {
    ...DEFAULT_HOST_MEASUREMENTS,
    addresses: [{ iface: 'eth0', ip: `10.0.0.${11 + harness.hosts.size}`, prefix: 24, dynamic: false }],
  },
  facts: BARE_HOST_FACTS,
  seen: BARE_HOST_FACTS,
  readyAt: null,
  late: false,
  trialEnds: null,
  unreachable: false,
  unread: false,
  leads: false,
})

const isOneOf = <T extends string>(names: readonly T[], key: string): key is T => names.includes(key as T)

const measuredWith = (measured: HostMeasurements, key: string, value: string): HostMeasurements | null => {
  if (isOneOf(NUMBERS, key)) return { ...measured, [key]: Number(value) }
  if (isOneOf(LISTS, key)) return { ...measured, [key]: value.split(',').filter((one) => one !== '') }
  if (key === 'cgroup') return { ...measured, cgroup: value === 'v1' ? 'v1' : 'v2' }
  const more = MEASUREMENT_SETTERS[key]
  if (more !== undefined) return more(measured, value)
  if (key === 'ip')
    return { ...measured, addresses: [{ iface: 'eth0', ip: value, prefix: 24, dynamic: false }] }
  return key === 'default' ? { ...measured, defaultInterface: value === 'none' ? null : value } : null
}

const withVolumes = (measured: HostMeasurements, names: string[]): HostMeasurements => ({
  ...measured,
  traits: { ...measured.traits, volumes: { count: names.length, names } },
})

const withGpus = (measured: HostMeasurements, value: string): HostMeasurements => ({
  ...measured,
  traits: {
    ...measured.traits,
    gpus: (['nvidia', 'amd', 'intel'] as const).filter((vendor) => value.split(',').includes(vendor)),
  },
})

/** Sets a round-trip time. `two:12.5` means 12.5 ms to host `two`. */
const withRtt = (measured: HostMeasurements, value: string): HostMeasurements => {
  const [name = '', ms = '0'] = value.split(':')
  return { ...measured, rttUs: { ...measured.rttUs, [hostIdOf(name)]: Number(ms) * 1000 } }
}

/** Reports these files in /etc/rancher/k3s. `link@` is a symbolic link, and `none` is an empty folder. */
const withFiles = (measured: HostMeasurements, value: string): HostMeasurements => {
  const names = value === 'none' ? [] : value.split(',')
  const files = names.map(
    (name) =>
      [
        `/etc/rancher/k3s/${name.replace('@', '')}`,
        name.endsWith('@') ? { link: true as const } : {},
      ] as const,
  )
  const k3sFiles = { folders: ['/etc/rancher/k3s'], files: Object.fromEntries(files) }
  return { ...measured, traits: { ...measured.traits, k3sFiles } }
}

const MEASUREMENT_SETTERS: Readonly<
  Record<string, (measured: HostMeasurements, value: string) => HostMeasurements>
> = {
  volumes: (measured, value) => withVolumes(measured, value.split(',')),
  rtt: withRtt,
  gpus: withGpus,
  files: withFiles,
}

const STATES = ['etcd', 'node'] as const
const FACT_KEYS = ['firewall', 'ssh', 'reinstalled', 'installable', 'k3s', ...STATES] as const

/** Returns an SSH session from `peer` to the host, or no sessions if `peer` is `none`. */
const sessions = (peer: string, measured: HostMeasurements): HostFacts['firewall']['ssh'] =>
  peer === 'none' ? [] : [{ local: measured.addresses[0]?.ip ?? '', port: 22, peer }]

/** Marks another firewall as active. Drover can open ports in ufw and firewalld. */
const withOtherFirewall = (
  { frontEnd: _before, ...firewall }: HostFacts['firewall'],
  other: string,
): HostFacts['firewall'] => ({
  ...firewall,
  inCharge: other === 'none' ? null : other,
  ...(other === 'ufw' || other === 'firewalld' ? { frontEnd: other } : {}),
})

const factsWith = ({ facts, measured }: HarnessHost, key: string, value: string): HostFacts => {
  if (key === 'default') return { ...facts, route: value === 'none' ? 'none' : 'real' }
  if (key === 'firewall') return { ...facts, firewall: withOtherFirewall(facts.firewall, value) }
  if (key === 'ssh') return { ...facts, firewall: { ...facts.firewall, ssh: sessions(value, measured) } }
  if (key === 'k3s' && facts.k3s !== null)
    return { ...facts, k3s: { ...facts.k3s, state: value as NonNullable<HostFacts['k3s']>['state'] } }
  if (key === 'reinstalled') return BARE_HOST_FACTS
  return plainFactsWith(facts, key, value)
}

const plainFactsWith = (facts: HostFacts, key: string, value: string): HostFacts => {
  if (key === 'installable') return { ...facts, installable: [value as AddonWithPackages] }
  return STATES.some((name) => name === key) ? { ...facts, [key]: value } : facts
}

const SWITCHES = ['silent', 'late', 'unreachable', 'unread', 'leads'] as const

const set = (host: HarnessHost, key: string, value: string): void => {
  const measured = measuredWith(host.measured, key, value)
  host.facts = factsWith(host, key, value)
  if (measured !== null) host.measured = measured
  else if (isOneOf(SWITCHES, key)) host[key] = value === 'yes'
  else if (key === 'online') host.online = value === 'yes'
  else if (key === 'arch') host.arch = value === 'arm64' ? 'arm64' : 'amd64'
  else if (key === 'state') host.state = value === 'pending' ? 'pending' : undefined
  else if (!isOneOf(FACT_KEYS, key)) host.labels[key] = value
}

/**
 * Creates or updates a host from `key=value` pairs. Unknown keys become labels. Besides measurements,
 * `online`, `arch` and `reinstalled`, the keys are: `silent`: connected, but reports no facts. `late`: the
 * kubelet isn't Ready. `unreachable`: probes don't get through. `unread`: nft returns nothing. `leads`: the
 * host is the etcd leader. `firewall`: another firewall is active. `installable`: an add-on whose packages
 * are missing. `etcd`, `k3s`, `node`: their states. `rtt`: the round-trip time to another host, in ms.
 * `volumes`: volumes whose data is only on this host. `gpus`: the vendors, or `none`.
 */
export const defineHostCommand: ScenarioCommand = {
  name: 'host',
  example: 'host two role=worker cpus=8 online=no',
  run: (harness, { words: [name = '', ...pairs] }) => {
    if (!harness.hosts.has(name)) harness.hosts.set(name, makeHost(harness, name))
    const host = hostNamed(harness, name)
    for (const pair of pairs) {
      const [key = '', value = ''] = pair.split('=')
      set(host, key, value)
    }
    return ''
  },
}
