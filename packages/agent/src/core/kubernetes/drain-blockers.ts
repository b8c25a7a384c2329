import * as z from 'zod'
import { parseJsonAs } from '../json.ts'
import { type LabelSelector, LabelSelectorSchema, LabelsSchema, matchesSelector } from './label-selector.ts'

/** Builds a kubectl jsonpath that prints one line per item, with tab-separated fields. */
const tabularJsonPath = (...fields: readonly string[]): string =>
  `jsonpath={range .items[*]}${fields.join(String.raw`{"\t"}`)}${String.raw`{"\n"}{end}`}`

const NAME_JSONPATH = '{.metadata.namespace}/{.metadata.name}'

/**
 * kubectl arguments that list a Node's pods, PodDisruptionBudgets and PersistentVolumes, selecting few fields
 * to keep the output small.
 */
export const DRAIN_QUERIES = {
  pods: (node: string): readonly string[] => [
    'get',
    'pods',
    '-A',
    `--field-selector=spec.nodeName=${node}`,
    '-o',
    tabularJsonPath(
      NAME_JSONPATH,
      '{.status.phase}',
      '{.metadata.ownerReferences[*].kind}',
      '{.spec.volumes[?(@.emptyDir)].name}',
      '{.spec.volumes[*].persistentVolumeClaim.claimName}',
      '{.metadata.labels}',
      '{.metadata.deletionTimestamp}',
      '{.metadata.finalizers}',
    ),
  ],
  budgets: [
    'get',
    'poddisruptionbudgets',
    '-A',
    '-o',
    tabularJsonPath(
      NAME_JSONPATH,
      '{.status.disruptionsAllowed}',
      '{.status.conditions[?(@.type=="DisruptionAllowed")].lastTransitionTime}',
      '{.spec.selector}',
    ),
  ],
  volumes: [
    'get',
    'persistentvolumes',
    '-o',
    tabularJsonPath(
      '{.spec.claimRef.namespace}/{.spec.claimRef.name}',
      '{.metadata.name}',
      '{.spec.local.path}{.spec.hostPath.path}',
    ),
  ],
} as const

/** A pod that a drain would evict. `data` lists its volumes that exist only on this host. */
export type EvictedPod = {
  readonly name: string
  readonly labels: Readonly<Record<string, string>>
  readonly data: readonly string[]
  /** Set once the pod has been deleted. `due` is when its grace period ends. */
  readonly terminating?: { readonly due: string; readonly finalizers: readonly string[] }
}

/** A PodDisruptionBudget. An exhausted one allows no disruptions; `since` is when that started, if known. */
export type Budget = {
  readonly name: string
  readonly isExhausted: boolean
  readonly since: string | null
  readonly selector: LabelSelector
}

const rowsOf = (text: string): readonly (readonly string[])[] =>
  text
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => line.split('\t'))

const wordsOf = (text = ''): readonly string[] => text.split(' ').filter((word) => word !== '')

const jsonOf = <T>(schema: z.ZodType<T>, text = ''): T | null => parseJsonAs(schema, text || '{}')

/** Maps each PersistentVolumeClaim to its volume, for volumes on a host's local disk. */
const localVolumes = (text: string): ReadonlyMap<string, string> =>
  new Map(
    rowsOf(text).flatMap(([claim = '', name = '', path = '']) =>
      path === '' ? [] : [[claim, name] as const],
    ),
  )

/** Pods with these owners stay on a drained Node and disappear with the host. */
const UNEVICTED_OWNER_KINDS: readonly string[] = ['DaemonSet', 'Node']

const terminationOf = (due: string, finalizers: string | undefined): Pick<EvictedPod, 'terminating'> =>
  due === '' ? {} : { terminating: { due, finalizers: jsonOf(z.array(z.string()), finalizers) ?? [] } }

/** Parses the pods that a drain must evict from the output of {@link DRAIN_QUERIES}. */
export const parseEvictedPods = (pods: string, volumes: string): readonly EvictedPod[] => {
  const local = localVolumes(volumes)
  return rowsOf(pods).flatMap(
    ([name = '', phase = '', owners, dirs, claims, labels, due = '', finalizers]) => {
      // Keep an ended pod that is being deleted, because a finalizer may hold it and block the drain.
      if (
        (['Succeeded', 'Failed'].includes(phase) && due === '') ||
        wordsOf(owners).some((kind) => UNEVICTED_OWNER_KINDS.includes(kind))
      )
        return []
      const [namespace = ''] = name.split('/')
      const data = [
        ...wordsOf(dirs).map((dir) => `emptyDir ${dir}`),
        ...wordsOf(claims).flatMap((claim) => {
          const volume = local.get(`${namespace}/${claim}`)
          return volume === undefined ? [] : [`PersistentVolume ${volume}`]
        }),
      ]
      return [{ name, labels: jsonOf(LabelsSchema, labels) ?? {}, data, ...terminationOf(due, finalizers) }]
    },
  )
}

/** Leaves out budgets without a selector, which cover no pod. An empty selector, `{}`, covers all. */
export const parseBudgets = (text: string): readonly Budget[] =>
  rowsOf(text).flatMap(([name = '', allowed, since = '', selector = '']) => {
    const read = parseJsonAs(LabelSelectorSchema, selector)
    return read === null
      ? []
      : [{ name, since: since === '' ? null : since, selector: read, isExhausted: allowed === '0' }]
  })

/** Returns true if a PodDisruptionBudget is in the pod's namespace and selects its labels. */
export const budgetSelectsPod = ({ name, selector }: Budget, pod: EvictedPod): boolean =>
  name.split('/')[0] === pod.name.split('/')[0] && matchesSelector(pod.labels, selector)

const MAX_LISTED_NAMES = 10

/** Joins names for a message, ending in "and N more" if there are too many. */
export const formatNameList = (names: readonly string[]): string =>
  names.length <= MAX_LISTED_NAMES
    ? names.join(', ')
    : `${names.slice(0, MAX_LISTED_NAMES).join(', ')} and ${String(names.length - MAX_LISTED_NAMES)} more`

/** Describes which PodDisruptionBudgets block which pods from eviction, and since when. */
export const describeBlockedPods = (
  blocked: readonly string[],
  { pods, budgets }: { readonly pods: readonly EvictedPod[]; readonly budgets: readonly Budget[] },
): string => {
  const found = budgets
    .filter(({ isExhausted }) => isExhausted)
    .flatMap((budget) => {
      const names = pods
        .filter((pod) => blocked.includes(pod.name) && budgetSelectsPod(budget, pod))
        .map(({ name }) => name)
      const since = budget.since === null ? '' : ` since ${budget.since}`
      return names.length === 0
        ? []
        : [
            `PodDisruptionBudget ${budget.name} (disruptionsAllowed: 0${since}) holds ${formatNameList(names)}`,
          ]
    })
  return found.length === 0 ? `a PodDisruptionBudget holds ${formatNameList(blocked)}` : found.join('; ')
}

const replicaWarning = (volumes: readonly string[] | null): readonly string[] => {
  if (volumes === null) return ["it isn't known whether the host has the last replica of a Longhorn volume"]
  return volumes.length === 0
    ? []
    : [
        `these Longhorn volumes would go offline, because their last healthy replica is on the host: ${formatNameList(volumes)}`,
      ]
}

/**
 * Describes the effect of deleting the pods regardless of their budgets, or returns '' if there are no pods.
 * `lastReplicas` lists the Longhorn volumes whose last healthy replica is on the host, and is null if
 * unknown.
 */
export const describeForcedDrain = (
  pods: readonly EvictedPod[],
  lastReplicas: readonly string[] | null = [],
): string => {
  if (pods.length === 0) return ''
  const withData = pods.filter(({ data }) => data.length > 0)
  const lost = withData.map(({ name, data }) => `${name} (${data.join(', ')})`)
  const effects = [
    ...(lost.length === 0 ? [] : [`lost with the host: data of ${formatNameList(lost)}`]),
    ...replicaWarning(lastReplicas),
  ]
  const data = effects.length === 0 ? 'none of them has data on the host' : effects.join('; ')
  return `. Forcing it would delete ${formatNameList(pods.map(({ name }) => name))}; ${data}`
}

/** The pods that `kubectl drain` reported it couldn't evict. */
type DrainOutput = {
  /** Pods blocked by a PodDisruptionBudget, as `namespace/name`. */
  readonly blocked: readonly string[]
  /** Pods with no controller to recreate them. kubectl doesn't evict these. */
  readonly withoutController: readonly string[]
}

const BLOCKED_PATTERN = /error when evicting pods?\/"([^"]+)" -n "([^"]+)".*disruption budget/g
const NO_CONTROLLER_PATTERN = /declare no controller \(use --force to override\): ([^;\n]+)/g

const distinct = (names: readonly string[]): readonly string[] => [...new Set(names)].toSorted()

/** Parses the output of a `kubectl drain` that failed to evict all pods. */
export const parseDrainOutput = (text: string): DrainOutput => ({
  blocked: distinct(
    [...text.matchAll(BLOCKED_PATTERN)].map(([, name = '', namespace = '']) => `${namespace}/${name}`),
  ),
  withoutController: distinct(
    [...text.matchAll(NO_CONTROLLER_PATTERN)]
      .flatMap(([, names = '']) => names.replace(/, continuing command.*/, '').split(/,\s*/))
      .filter((name) => name.includes('/'))
      .map((name) => name.trim()),
  ),
})
