import { type Fault, type Finding, render } from '@drover/protocol'
import { type ParsedSpec, parseSpec } from '../../../packages/coordinator/src/core/spec/parse-spec.ts'
import {
  asksUpstream,
  chooseRelease,
} from '../../../packages/coordinator/src/core/spec/release/choose-release.ts'
import { forecast } from '../../../packages/coordinator/src/core/loop/forecast.ts'
import { settle } from '../../../packages/coordinator/src/core/planner/settle/settle.ts'
import type { SettleInput } from '../../../packages/coordinator/src/core/planner/settle/settle-input.ts'
import { ARTIFACTS } from '../builders/plan-input.ts'
import { observe, report } from '../loop-world/observe.ts'
import type { LoopWorld, WorldCluster, WorldHost } from '../loop-world/world.ts'
import type { Command } from './command.ts'
import { forecastText } from './forecast-text.ts'

const makeCluster = (name: string, spec: WorldCluster['spec']): WorldCluster => ({
  name,
  spec,
  settled: null,
  incarnation: 1,
  draft: null,
  forecast: null,
  run: null,
  requests: [],
  open: [],
  waiting: {},
  answered: {},
  apiSeenAt: 0,
  apiUp: false,
})

const faultText = ({ line, column, path, reason, nearest }: Fault): string =>
  `${line}:${column} ${path}: ${reason}${nearest === null ? '' : ` (did you mean ${nearest}?)`}\n`

/** Uses the hash from the spec, or else a made-up hash that is unique to the version. */
const artifactsOf = ({ k3s }: WorldCluster['spec']): typeof ARTIFACTS => {
  const own = k3s.version === 'v1.36.2+k3s1' ? undefined : k3s.version.replaceAll(/\D/g, '').padStart(64, '0')
  const binary = k3s.sha256?.amd64 ?? own
  return binary === undefined ? ARTIFACTS : { ...ARTIFACTS, amd64: { binary, images: [] } }
}

/**
 * Returns the coordinator's address and the hosts that connect to it. Empty if the scenario doesn't place the
 * coordinator.
 */
const coordinatorOf = ({
  coordinatorOn: here,
  hosts,
}: LoopWorld): Pick<SettleInput, 'coordinator' | 'callers'> => {
  if (here === null) return {}
  const addressOf = (host: WorldHost): string => host.measured.addresses[0]?.ip ?? ''
  const callers = [...hosts.values()].map((host) => ({
    id: host.id,
    name: host.name,
    address: addressOf(host),
    online: host.online,
  }))
  return { coordinator: { addresses: [addressOf(here)], port: 8443 }, callers }
}

/** Parses a spec, resolving a release channel through the harness state. */
const read = (world: LoopWorld, text: string, upgrade: boolean): ParsedSpec => {
  const parsed = parseSpec(text)
  if (parsed.spec !== null || parsed.asked === undefined) return parsed
  const { asked } = parsed
  const cluster = world.clusters.get(asked.cluster)
  const approved = cluster?.settled?.versionWord === asked.word ? cluster.spec.k3s.version : null
  const version = world.releases.get(asked.word)
  const url = 'https://update.k3s.io'
  const answer = version === undefined ? { url, version: null, failure: 'no answer' } : { url, version }
  const upstream = asksUpstream(asked, { approved, upgrade }) ? answer : null
  return parseSpec(text, chooseRelease(asked, { approved, upgrade, cached: [], upstream }))
}

/** Resolves and plans a spec, stores the result as the cluster's draft, and returns the formatted plan. */
export const draftFor = (
  world: LoopWorld,
  cluster: WorldCluster,
  {
    spec,
    versionWord,
    isAdoption = false,
    findings = [],
  }: {
    readonly spec: WorldCluster['spec']
    readonly versionWord?: string | null
    readonly isAdoption?: boolean
    readonly findings?: readonly Finding[]
  },
): string => {
  report(world)
  const base = {
    now: world.now,
    spec,
    view: observe(world, cluster),
    requests: cluster.requests,
    open: [],
    waiting: {},
  }
  const { settled: chosen, ...result } = settle({
    ...base,
    ...coordinatorOf(world),
    incarnation: cluster.incarnation,
    artifacts: artifactsOf(spec),
    previous: cluster.settled,
    followsAddresses: true,
    ...(isAdoption ? { isAdoption } : {}),
  })
  const word = versionWord === undefined ? (cluster.settled?.versionWord ?? null) : versionWord
  const settled = { ...chosen, ...(word === null ? {} : { versionWord: word }) }
  const predicted = forecast({ ...base, settled }, { ...result, findings: [...result.findings, ...findings] })
  cluster.draft = { forecast: predicted, settled, spec }
  return forecastText(world, predicted)
}

/**
 * Parses the spec in the command's body, and prints its errors or its plan. The `upgrade` option resolves the
 * release channel again, and `adopt` adopts the k3s that already runs on the hosts.
 */
export const specCommand: Command = {
  name: 'spec',
  example: 'spec',
  run: (world, { words: [option], body }) => {
    const parsed = read(world, body, option === 'upgrade')
    if (parsed.spec === null) {
      return parsed.faults.map(faultText).join('')
    }
    const { spec, notes, versionWord } = parsed
    const cluster = world.clusters.get(spec.cluster) ?? makeCluster(spec.cluster, spec)
    world.clusters.set(spec.cluster, cluster)
    cluster.incarnation = cluster.settled?.incarnation ?? 1
    return `${draftFor(world, cluster, { spec, versionWord, isAdoption: option === 'adopt' })}${notes.map(({ level, said }) => `${level} ${render(said)}\n`).join('')}`
  },
}
