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
 * Drover's annotation on the Node doesn't record them.
 */
export type DesiredLabels = {
  readonly given: readonly string[]
  readonly gone?: readonly string[] | undefined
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

/**
 * Returns the labels and taints that Drover set earlier, that are still present, and that are no longer
 * desired.
 */
const labelsToRemove = (node: LabelledNode, { given, gone = [] }: DesiredLabels): readonly string[] =>
  [...recordedLabelsOf(node), ...gone].filter(
    (entry) => !given.includes(entry) && hasLabelOrTaint(node, entry),
  )

const labelsFor = (given: readonly string[], gone: readonly string[]): Record<string, string | null> => {
  const labels = (entries: readonly string[]): ReturnType<typeof parseLabelOrTaint>[] =>
    entries.map(parseLabelOrTaint).filter(({ effect }) => effect === null)
  return {
    ...Object.fromEntries(labels(gone).map(({ key }) => [key, null])),
    ...Object.fromEntries(labels(given).map(({ key, value }) => [key, value])),
    [MANAGED_LABELS_KEY]: given.length === 0 ? null : 'spec',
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
  const { given } = desired
  const gone = labelsToRemove(node, desired)
  const { resourceVersion } = node.metadata
  return {
    metadata: {
      ...(resourceVersion === undefined ? {} : { resourceVersion }),
      labels: labelsFor(given, gone),
      annotations: { [MANAGED_LABELS_KEY]: given.length === 0 ? null : JSON.stringify(given) },
    },
    spec: { taints: taintsFor(node, given, gone) },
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
