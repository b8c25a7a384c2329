import { LabelsAndTaintsSchema, MANAGED_LABELS_KEY, parseLabelOrTaint } from '@drover/protocol'
import * as z from 'zod'
import { parseJsonAs } from '../json.ts'

const TaintSchema = z.looseObject({ key: z.string(), value: z.string().default(''), effect: z.string() })

/** The fields of a Node that hold its labels and taints and record which of them Drover manages. */
export const LabelledNodeSchema = z.lazy(() =>
  z.object({
    metadata: z.object({
      name: z.string(),
      resourceVersion: z.string().optional(),
      labels: z.record(z.string(), z.string()).default({}),
      annotations: z.record(z.string(), z.string()).default({}),
    }),
    spec: z.object({ taints: z.array(TaintSchema).default([]) }).prefault({}),
  }),
)
export type LabelledNode = z.infer<typeof LabelledNodeSchema>
type Taint = LabelledNode['spec']['taints'][number]

/**
 * `given` lists the labels and taints that a Node should have. `gone` lists earlier ones to remove, even if
 * Drover's annotation on the Node doesn't record them. `kept` lists others' to add without recording them.
 */
export type DesiredLabels = {
  readonly given: readonly string[]
  readonly gone?: readonly string[] | undefined
  readonly kept?: readonly string[] | undefined
}

const formatTaint = ({ key, value, effect }: Taint): string => `${key}=${value}:${effect}`

/** Returns the labels and taints recorded in Drover's annotation, or none if the annotation is invalid. */
const recordedLabelsOf = ({ metadata }: LabelledNode): readonly string[] =>
  parseJsonAs(LabelsAndTaintsSchema, metadata.annotations[MANAGED_LABELS_KEY] ?? '') ?? []

const hasLabelOrTaint = ({ metadata, spec }: LabelledNode, entry: string): boolean => {
  const { key, value, effect } = parseLabelOrTaint(entry)
  return effect === null
    ? metadata.labels[key] === value
    : spec.taints.some((taint) => formatTaint(taint) === entry)
}

/** Returns the labels and taints that Drover set on a Node and that haven't since been removed or changed. */
export const managedLabelsOf = (node: LabelledNode): readonly string[] =>
  recordedLabelsOf(node).filter((entry) => hasLabelOrTaint(node, entry))

/** What Kubernetes, k3s and Drover derive from a Node's machine, role or state. */
const DERIVED_LABEL =
  /^(?:(?:(?:beta|node)\.)?kubernetes\.io\/(?:arch|os|hostname|instance-type)|node-role\.kubernetes\.io\/(?:control-plane|etcd|master)|(?:egress\.k3s\.io|p2p\.k3s\.cattle\.io|drover)\/.*)$/
const DERIVED_TAINT = /^(?:node\.(?:cloudprovider\.)?kubernetes\.io|drover)\//

/** Returns the labels and taints that a new Node for the same host wouldn't get by itself or from the spec. */
export const unmanagedLabelsOf = (node: LabelledNode): string[] => {
  const labels = Object.entries(node.metadata.labels).filter(([key]) => !DERIVED_LABEL.test(key))
  const taints = node.spec.taints.filter(({ key }) => !DERIVED_TAINT.test(key))
  const recorded = recordedLabelsOf(node)
  return [...labels.map(([key, value]) => `${key}=${value}`), ...taints.map(formatTaint)].filter(
    (entry) => !recorded.includes(entry),
  )
}

/**
 * Returns the labels and taints that Drover set earlier, that are still present, and that are no longer
 * desired.
 */
const labelsToRemove = (node: LabelledNode, { given, gone = [] }: DesiredLabels): readonly string[] =>
  [...recordedLabelsOf(node), ...gone].filter(
    (entry) => !given.includes(entry) && hasLabelOrTaint(node, entry),
  )

const labelsFor = (set: readonly string[], gone: readonly string[]): Record<string, string | null> => {
  const labels = (entries: readonly string[]): ReturnType<typeof parseLabelOrTaint>[] =>
    entries.map(parseLabelOrTaint).filter(({ effect }) => effect === null)
  return {
    ...Object.fromEntries(labels(gone).map(({ key }) => [key, null])),
    ...Object.fromEntries(labels(set).map(({ key, value }) => [key, value])),
  }
}

/** Keeps unmanaged taints and appends Drover's. Kubernetes allows only one taint per key and effect. */
const taintsFor = (
  { spec }: LabelledNode,
  given: readonly string[],
  gone: readonly string[],
): readonly Taint[] => {
  const ours = given
    .map(parseLabelOrTaint)
    .flatMap(({ key, value, effect }) => (effect === null ? [] : [{ key, value, effect }]))
  const isOurs = ({ key, effect }: Taint): boolean =>
    ours.some((taint) => taint.key === key && taint.effect === effect)
  return [...spec.taints.filter((taint) => !gone.includes(formatTaint(taint)) && !isOurs(taint)), ...ours]
}

/**
 * Builds the merge patch that sets a Node's Drover-managed labels and taints to exactly `given`. The patch
 * fails if the Node changed in the meantime, because taints can only be replaced as a list.
 */
export const buildLabelsPatch = (node: LabelledNode, desired: DesiredLabels): object => {
  const { given, kept = [] } = desired
  const set = [...kept, ...given]
  const gone = labelsToRemove(node, desired)
  const { resourceVersion } = node.metadata
  return {
    metadata: {
      ...(resourceVersion === undefined ? {} : { resourceVersion }),
      labels: { ...labelsFor(set, gone), [MANAGED_LABELS_KEY]: given.length === 0 ? null : 'spec' },
      annotations: { [MANAGED_LABELS_KEY]: given.length === 0 ? null : JSON.stringify(given) },
    },
    spec: { taints: taintsFor(node, set, gone) },
  }
}

/** Returns true if the Node's managed labels and taints are already as desired. */
export const hasDesiredLabels = (node: LabelledNode, desired: DesiredLabels): boolean => {
  const { given } = desired
  const recorded = recordedLabelsOf(node)
  return (
    recorded.length === given.length &&
    given.every((entry) => recorded.includes(entry) && hasLabelOrTaint(node, entry)) &&
    labelsToRemove(node, desired).length === 0 &&
    MANAGED_LABELS_KEY in node.metadata.labels === given.length > 0
  )
}
