import {
  type ClusterSpec,
  type ExistingK3s,
  type PlannerInput,
  formatMessage,
  renderK3sConfig,
  type Role,
  STEPS,
} from '@drover/protocol'
import { parseSpec } from '@drover/protocol/spec'
import { k3sFoldersOf } from '@drover/protocol/systems'
import { expect, it } from 'vitest'
import { parse } from 'yaml'
import { parseNodeSettings } from '../../../packages/agent/src/core/k3s/settings/node-settings.ts'
import { readAdoptionImpact } from '../../../packages/agent/src/inventory/read-existing-k3s.ts'
import { writeAdoptedSpec } from '../../../packages/coordinator/src/core/adoption/write-spec.ts'
import { planRound } from '../../../packages/coordinator/src/core/planner/plan-round.ts'
import { resolveConfig } from '../../../packages/coordinator/src/core/planner/resolve/resolve-config.ts'
import { unmanagedK3sAgent, unmanagedK3sServer } from '../../kit/builders/existing-k3s.ts'
import { filesInMemory } from '../../kit/builders/files-in-memory.ts'
import { hostIdOf } from '../../kit/builders/host-id.ts'
import { buildHost } from '../../kit/builders/host.ts'
import { TEST_ARTIFACTS, buildClusterView } from '../../kit/builders/planner-input.ts'
import { seededRandom } from '../../kit/builders/random.ts'
import {
  generateK3sInstallation,
  type GeneratedK3sInstallation,
  type EffectiveK3sSettings,
} from './generate-installation.ts'

const SEEDS = 60

/** Builds the Drover agent's report of an existing k3s installation. */
const report = async (
  base: ExistingK3s,
  { annotations, files }: GeneratedK3sInstallation,
): Promise<ExistingK3s> => {
  const addresses = [{ type: 'InternalIP', address: base.ip }]
  const status = { addresses, nodeInfo: { kubeletVersion: base.version } }
  const flags =
    parseNodeSettings(JSON.stringify({ metadata: { name: base.node, annotations }, status }))?.flags ?? {}
  return { ...base, flags, ...(await readAdoptionImpact(filesInMemory(files), base.role, flags)) }
}

const inputOf = (found: readonly ExistingK3s[]): PlannerInput => {
  const { text } = writeAdoptedSpec(
    found.map((existing) => ({
      name: existing.node,
      existing,
      addresses: [{ iface: 'eth0', ip: existing.ip, prefix: 24, dynamic: false }],
      defaultInterface: 'eth0',
    })),
    { cluster: 'home', sha256: { amd64: unmanagedK3sServer.sha256, arm64: null }, archOf: () => 'amd64' },
  )
  const { spec, faults } = parseSpec(text)
  if (spec === null) throw new Error(`Drover refuses its own spec: ${JSON.stringify(faults)}`)
  const hosts = found.map((existing) =>
    buildHost({
      name: existing.node,
      ip: existing.ip,
      measured: { existing },
      facts: { folders: k3sFoldersOf(existing.flags) },
    }),
  )
  const base = { now: 0, spec, view: buildClusterView('home', hosts), requests: [], open: [], waiting: {} }
  const { resolved } = resolveConfig({
    ...base,
    incarnation: 1,
    artifacts: TEST_ARTIFACTS,
    previous: null,
    isAdoption: true,
  })
  return { ...base, resolved }
}

/** The settings that k3s reads from the files that the host's adoption step writes. */
const settingsAfterAdoption = (input: PlannerInput, name: string): EffectiveK3sSettings => {
  const id = hostIdOf(name)
  // The planner adopts the first server before any other host, so list only this host to get its step right
  // away.
  const [action] = planRound({ ...input, resolved: { ...input.resolved, adopts: [id] } }).actions
  const { config, kept } = STEPS['k3s.adopt'].params.parse(action?.params)
  const files = { ...parse(renderK3sConfig(config)), ...parse(renderK3sConfig(kept)) } as Record<
    string,
    unknown
  >
  return Object.fromEntries(Object.entries(files).map(([flag, value]) => [flag, [value].flat().map(String)]))
}

const GENERATED: Readonly<Record<Role, string>> = {
  agent: 'flannel-iface node-ip node-name token-file',
  server: `flannel-iface node-ip node-name token-file advertise-address agent-token-file cluster-cidr
    cluster-init etcd-arg etcd-disable-snapshots service-cidr tls-san write-kubeconfig-mode`,
}

const isInSpec = ({ snapshots }: ClusterSpec, flag: string, value: string): boolean =>
  snapshots !== false &&
  value ===
    { 'etcd-snapshot-retention': String(snapshots.keep), 'etcd-snapshot-schedule-cron': snapshots.schedule }[
      flag
    ]

/**
 * Like k3s itself, Drover adds the server's own address to the certificate and passes k3s's default timing to
 * etcd.
 */
const IMPLIED = /^(?:10\.0\.0\.11|heartbeat-interval=500|election-timeout=5000)$/
const normalize = (values: readonly string[] = []): string =>
  values
    .filter((value) => !IMPLIED.test(value))
    .toSorted()
    .join('\n')

/**
 * Lists the k3s settings that adoption loses without a warning in the plan. It doesn't reuse Drover's own
 * comparison, which is under test.
 */
const silentLosses = (
  input: PlannerInput,
  intended: EffectiveK3sSettings,
  next: EffectiveK3sSettings,
): readonly string[] => {
  const { findings } = planRound(input)
  const warnings = findings.flatMap(({ level, said: message }) =>
    level === 'asks' ? formatMessage(message) : [],
  )
  const addsNames = findings.some(({ said: message }) => message.args['option'] === 'tls-san')
  const isOtherSpelling = (flag: string, values: readonly string[]): boolean =>
    (flag === 'write-kubeconfig-mode' &&
      Number(`0o${String(next[flag])}`) === Number(`0o${values.join()}`)) ||
    // k3s puts a server's external addresses into its certificate by itself.
    (flag === 'tls-san' &&
      normalize(next[flag]) === normalize([...values, ...(intended['node-external-ip'] ?? [])]))
  const isFine = (flag: string, values: readonly string[]): boolean =>
    normalize(next[flag]) === normalize(values) ||
    isOtherSpelling(flag, values) ||
    (values.join() === 'false' && next[flag] === undefined && flag !== 'tls-san-security') ||
    (flag === 'tls-san' && addsNames && values.every((name) => next[flag]?.includes(name))) ||
    isInSpec(input.spec, flag, values.join()) ||
    warnings.some((text) => text.includes(flag === 'etcd-s3' ? 'S3' : `${flag}=${values.join()}`))
  return Object.entries(intended).flatMap(([flag, values]) => (isFine(flag, values) ? [] : [flag]))
}

it('adopting a cluster with random k3s settings keeps each one, or the plan warns that it is lost', async () => {
  for (let seed = 1; seed <= SEEDS; seed += 1) {
    const random = seededRandom(seed)
    const server = generateK3sInstallation(random, 'server')
    const agent = generateK3sInstallation(random, 'agent')
    const one = await report({ ...unmanagedK3sServer, datastore: 'etcd' }, server)
    const two = await report(unmanagedK3sAgent, agent)
    const input = inputOf([one, two])
    const fatal = planRound(input).findings.filter(({ level }) => level === 'fatal')
    expect({ seed, fatal }).toEqual({ seed, fatal: [] })
    for (const [{ node, role, pending }, { intended }] of [
      [one, server],
      [two, agent],
    ] as const) {
      const next = settingsAfterAdoption(input, node)
      const known = [...Object.keys(intended), ...GENERATED[role].split(/\s+/)]
      const added = Object.keys(next).filter((flag) => !known.includes(flag))
      const lost = silentLosses(input, intended, next)
      // `pending` must be undefined: the config files, as the Drover agent parses them, match the Node's
      // annotations.
      expect({ seed, node, lost, added, pending }).toEqual({
        seed,
        node,
        lost: [],
        added: [],
        pending: undefined,
      })
    }
    const [advertised] = server.intended['node-external-ip'] ?? [one.ip]
    expect([seed, settingsAfterAdoption(input, 'one')['advertise-address']]).toEqual([seed, [advertised]])
  }
})
