import { createHash } from 'node:crypto'

/** The k3s version that simulated hosts start with, and the one that they upgrade to. */
export const INITIAL_K3S_VERSION = 'v1.36.2+k3s1'
export const UPGRADED_K3S_VERSION = 'v1.36.4+k3s1'
const binaryOf = (version: string): string => `k3s ${version}\n`
/** The content of the fake k3s binaries that hosts install from, keyed by file name. */
export const FAKE_BINARIES: Readonly<Record<string, string>> = {
  k3s: binaryOf(INITIAL_K3S_VERSION),
  'k3s-later': binaryOf(UPGRADED_K3S_VERSION),
}
const hashOf = (version: string): string => createHash('sha256').update(binaryOf(version)).digest('hex')

/** The operation that the simulated operator performs on the running cluster at the end of a scenario. */
export type FinalOperation = 'restore' | 'replace' | 'upgrade' | 'rotate' | 'adopt'

/**
 * A simulation scenario: its hosts, and the specs that the operator applies one after another. `leave` lists
 * the servers that the last spec drops. `finalServers` lists its servers if hosts change their role. `last`
 * is the final operation, and no faults are injected until it is approved. `jumps` enables jumps of the
 * coordinator's clock.
 */
export type SimScenario = {
  readonly name: string
  readonly servers: number
  readonly agents: number
  readonly specs: readonly string[]
  readonly leave?: readonly string[]
  readonly finalServers?: readonly string[]
  readonly last?: FinalOperation
  readonly jumps?: true
}

const names = (first: number, last: number): string =>
  Array.from({ length: last - first + 1 }, (_, index) => `s${String(first + index)}`).join(', ')

/** Builds a spec with the servers `first` to `last`, the given datastore, and all workers as agents. */
const specOf = (last: number, datastore: 'etcd' | 'sqlite', first = 1): string => `cluster: home
k3s: { version: ${INITIAL_K3S_VERSION}, origin: file, sha256: { amd64: ${hashOf(INITIAL_K3S_VERSION)} } }
datastore: ${datastore}
servers: { names: [${names(first, last)}] }
agents: { select: { role: worker } }
network: { node: 10.0.0.0/24 }
snapshots: false
`

/** Builds a spec with the given servers, in which all other hosts are agents. */
const rolesSpecOf = (servers: readonly string[], datastore: 'etcd' | 'sqlite' = 'etcd'): string =>
  specOf(1, datastore)
    .replace('[s1]', `[${servers.join(', ')}]`)
    .replace('{ role: worker }', '{}')

/** Returns the spec with the later k3s version, upgrading agents one at a time within a maintenance window. */
export const upgradedSpec = (spec: string, window: string): string =>
  `${spec.replaceAll(INITIAL_K3S_VERSION, UPGRADED_K3S_VERSION).replaceAll(hashOf(INITIAL_K3S_VERSION), hashOf(UPGRADED_K3S_VERSION))}upgrade: { batch: 1, window: '${window}' }
`

export const SIM_SCENARIOS: Readonly<Record<string, SimScenario>> = Object.fromEntries(
  (
    [
      { name: 'one', servers: 1, agents: 1, specs: [specOf(1, 'sqlite')] },
      { name: 'three', servers: 3, agents: 2, specs: [specOf(3, 'etcd')] },
      { name: 'three-and-one', servers: 3, agents: 1, specs: [specOf(3, 'etcd')] },
      { name: 'five', servers: 5, agents: 2, specs: [specOf(5, 'etcd')] },
      { name: 'sqlite-to-three', servers: 3, agents: 1, specs: [specOf(1, 'sqlite'), specOf(3, 'etcd')] },
      {
        name: 'five-to-three',
        servers: 5,
        agents: 1,
        specs: [specOf(5, 'etcd'), specOf(3, 'etcd')],
        leave: ['s4', 's5'],
      },
      {
        name: 'three-to-one',
        servers: 3,
        agents: 1,
        specs: [specOf(3, 'etcd'), specOf(1, 'etcd')],
        leave: ['s2', 's3'],
      },
      {
        name: 'other-first',
        servers: 4,
        agents: 1,
        specs: [specOf(3, 'etcd'), specOf(4, 'etcd', 2)],
        leave: ['s1'],
      },
      { name: 'three-back', servers: 3, agents: 1, specs: [specOf(3, 'etcd')], last: 'restore' },
      {
        name: 'one-replaced',
        servers: 4,
        agents: 1,
        specs: [specOf(3, 'etcd')],
        leave: ['s2'],
        last: 'replace',
      },
      { name: 'upgrade', servers: 3, agents: 2, specs: [specOf(3, 'etcd')], last: 'upgrade', jumps: true },
      { name: 'rotate', servers: 3, agents: 2, specs: [specOf(3, 'etcd')], last: 'rotate', jumps: true },
      { name: 'adopt', servers: 3, agents: 2, specs: [specOf(3, 'etcd')], last: 'adopt', jumps: true },
      { name: 'one-to-three', servers: 3, agents: 1, specs: [specOf(1, 'etcd'), specOf(3, 'etcd')] },
      {
        name: 'promote',
        servers: 1,
        agents: 2,
        specs: [rolesSpecOf(['s1'], 'sqlite'), rolesSpecOf(['s1', 'w1', 'w2'])],
        finalServers: ['s1', 'w1', 'w2'],
      },
      {
        name: 'demote',
        servers: 3,
        agents: 0,
        specs: [rolesSpecOf(['s1', 's2', 's3']), rolesSpecOf(['s1'])],
        finalServers: ['s1'],
      },
      {
        name: 'swap',
        servers: 1,
        agents: 1,
        specs: [rolesSpecOf(['s1'], 'sqlite'), rolesSpecOf(['w1'])],
        finalServers: ['w1'],
      },
    ] satisfies readonly SimScenario[]
  ).map((story) => [story.name, story]),
)
