import { type FieldError, type Finding, formatMessage, createProgress } from '@drover/protocol'
import { chooseRelease, needsUpstreamLookup, type ParsedSpec, parseSpec } from '@drover/protocol/spec'
import { buildPlan } from '../../../packages/coordinator/src/core/reconciler/build-plan.ts'
import {
  resolveConfig,
  withKeptDatastore,
} from '../../../packages/coordinator/src/core/planner/resolve/resolve-config.ts'
import type { ResolveInput } from '../../../packages/coordinator/src/core/planner/cluster-state/resolve-input.ts'
import {
  finishRestoreOnto,
  type OntoInput,
  startRestoreOnto,
} from '../../../packages/coordinator/src/core/planner/restore/resolve-onto.ts'
import { TEST_ARTIFACTS } from '../builders/planner-input.ts'
import { clusterViewOf, reportHostFacts } from '../planner-harness/observe.ts'
import type { HarnessCluster, HarnessHost, PlannerHarness } from '../planner-harness/harness.ts'
import type { ScenarioCommand } from './command.ts'
import { formatScenarioPlan } from './format-plan.ts'

const makeCluster = (name: string, spec: HarnessCluster['spec']): HarnessCluster => ({
  name,
  spec,
  resolved: null,
  incarnation: 1,
  draft: null,
  plan: null,
  run: null,
  requests: [],
  open: [],
  waiting: {},
  answered: createProgress(),
  apiSeenAt: 0,
  apiUp: false,
})

const faultText = ({ line, column, path, reason, nearest }: FieldError): string =>
  `${line}:${column} ${path}: ${reason}${nearest === null ? '' : ` (did you mean ${nearest}?)`}\n`

/** Uses the hash from the spec, or else a made-up hash that is unique to the version. */
const artifactsOf = ({ k3s }: HarnessCluster['spec']): typeof TEST_ARTIFACTS => {
  const own = k3s.version === 'v1.36.2+k3s1' ? undefined : k3s.version.replaceAll(/\D/g, '').padStart(64, '0')
  const binary = k3s.sha256?.amd64 ?? own
  return binary === undefined ? TEST_ARTIFACTS : { ...TEST_ARTIFACTS, amd64: { binary, images: [] } }
}

/**
 * Returns the coordinator's address and the hosts that connect to it. Empty if the scenario doesn't place the
 * coordinator.
 */
const coordinatorOf = ({
  coordinatorOn: here,
  hosts,
}: PlannerHarness): Pick<ResolveInput, 'coordinator' | 'callers'> => {
  if (here === null) return {}
  const addressOf = (host: HarnessHost): string => host.measured.addresses[0]?.ip ?? ''
  const callers = [...hosts.values()].map((host) => ({
    id: host.id,
    name: host.name,
    address: addressOf(host),
    online: host.online,
  }))
  return { coordinator: { addresses: [addressOf(here)], port: 8443 }, callers }
}

/** Parses a spec, resolving a release channel through the harness state. */
const read = (harness: PlannerHarness, text: string, upgrade: boolean): ParsedSpec => {
  const parsed = parseSpec(text)
  if (parsed.spec !== null || parsed.asked === undefined) return parsed
  const { asked } = parsed
  const cluster = harness.clusters.get(asked.cluster)
  const approved = cluster?.resolved?.versionWord === asked.word ? cluster.spec.k3s.version : null
  const version = harness.releases.get(asked.word)
  const url = 'https://update.k3s.io'
  const answer = version === undefined ? { url, version: null, failure: 'no answer' } : { url, version }
  const upstream = needsUpstreamLookup(asked, { approved, upgrade }) ? answer : null
  return parseSpec(text, chooseRelease(asked, { approved, upgrade, cached: [], upstream }))
}

const versionWordOf = ({ resolved }: HarnessCluster, given: string | null | undefined): string | null =>
  given === undefined ? (resolved?.versionWord ?? null) : given

/** Resolves and plans a spec, stores the result as the cluster's draft, and returns the formatted plan. */
export const draftPlan = (
  harness: PlannerHarness,
  cluster: HarnessCluster,
  {
    spec: requested,
    versionWord,
    isAdoption = false,
    findings = [],
    onto,
  }: {
    readonly spec: HarnessCluster['spec']
    readonly versionWord?: string | null
    readonly isAdoption?: boolean
    readonly findings?: readonly Finding[]
    readonly onto?: OntoInput
  },
): string => {
  reportHostFacts(harness)
  const view = clusterViewOf(harness, cluster)
  const { spec, previous } =
    onto === undefined
      ? { spec: withKeptDatastore(requested, cluster.resolved, view), previous: cluster.resolved }
      : startRestoreOnto(onto)
  const base = {
    now: harness.now,
    spec,
    view,
    requests: cluster.requests,
    open: [],
    waiting: {},
  }
  const { resolved: chosen, ...result } = resolveConfig({
    ...base,
    ...coordinatorOf(harness),
    incarnation: cluster.incarnation,
    artifacts: artifactsOf(spec),
    previous,
    followsAddresses: true,
    ...(isAdoption ? { isAdoption } : {}),
  })
  const word = versionWordOf(cluster, versionWord)
  const restored = onto === undefined ? { resolved: chosen, findings: [] } : finishRestoreOnto(onto, chosen)
  const resolved = { ...restored.resolved, ...(word === null ? {} : { versionWord: word }) }
  const plan = buildPlan(
    { ...base, resolved },
    { ...result, findings: [...result.findings, ...restored.findings, ...findings] },
  )
  cluster.draft = { plan, resolved, spec }
  return formatScenarioPlan(harness, plan)
}

/**
 * Parses the spec in the command's body, and prints its errors or its plan. The `upgrade` option resolves the
 * release channel again, and `adopt` adopts the k3s that already runs on the hosts.
 */
export const planSpecCommand: ScenarioCommand = {
  name: 'spec',
  example: 'spec',
  run: (harness, { words: [option], body }) => {
    const parsed = read(harness, body, option === 'upgrade')
    if (parsed.spec === null) {
      return parsed.faults.map(faultText).join('')
    }
    const { spec, notes, versionWord } = parsed
    const cluster = harness.clusters.get(spec.cluster) ?? makeCluster(spec.cluster, spec)
    harness.clusters.set(spec.cluster, cluster)
    cluster.incarnation = cluster.resolved?.incarnation ?? 1
    return `${draftPlan(harness, cluster, { spec, versionWord, isAdoption: option === 'adopt' })}${notes.map(({ level, said: message }) => `${level} ${formatMessage(message)}\n`).join('')}`
  },
}
