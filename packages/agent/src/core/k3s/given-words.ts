import { GIVEN_KEY, NodeWordsSchema, readNodeWord } from '@drover/protocol'
import * as z from 'zod'
import { jsonAs } from '../parse/json-as.ts'

const TaintSchema = z.looseObject({ key: z.string(), value: z.string().default(''), effect: z.string() })

/** The fields of a Node that hold its labels and taints and record which of them Drover manages. */
export const MarkedNodeSchema = z.lazy(() =>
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
export type MarkedNode = z.infer<typeof MarkedNodeSchema>
type Taint = MarkedNode['spec']['taints'][number]

/**
 * `given` lists the labels and taints that Drover should set on a Node. `gone` lists those it set earlier,
 * even if the Node's annotation doesn't record them.
 */
export type Giving = { readonly given: readonly string[]; readonly gone?: readonly string[] | undefined }

const wordOf = ({ key, value, effect }: Taint): string => `${key}=${value}:${effect}`

/** Returns the labels and taints recorded in Drover's annotation, or none if the annotation is invalid. */
const notedOn = ({ metadata }: MarkedNode): readonly string[] =>
  jsonAs(NodeWordsSchema, metadata.annotations[GIVEN_KEY] ?? '') ?? []

const has = ({ metadata, spec }: MarkedNode, word: string): boolean => {
  const { key, value, effect } = readNodeWord(word)
  return effect === null
    ? metadata.labels[key] === value
    : spec.taints.some((taint) => wordOf(taint) === word)
}

/** Returns the labels and taints that Drover set on a Node and that haven't since been removed or changed. */
export const givenWords = (node: MarkedNode): readonly string[] =>
  notedOn(node).filter((word) => has(node, word))

/**
 * Returns the labels and taints that Drover set earlier, that are still present, and that are no longer
 * desired.
 */
const goneFrom = (node: MarkedNode, { given, gone = [] }: Giving): readonly string[] =>
  [...notedOn(node), ...gone].filter((word) => !given.includes(word) && has(node, word))

const labelsFor = (given: readonly string[], gone: readonly string[]): Record<string, string | null> => {
  const labels = (words: readonly string[]): ReturnType<typeof readNodeWord>[] =>
    words.map(readNodeWord).filter(({ effect }) => effect === null)
  return {
    ...Object.fromEntries(labels(gone).map(({ key }) => [key, null])),
    ...Object.fromEntries(labels(given).map(({ key, value }) => [key, value])),
    [GIVEN_KEY]: given.length === 0 ? null : 'spec',
  }
}

/** Keeps unmanaged taints and appends Drover's. Kubernetes allows only one taint per key and effect. */
const taintsFor = (
  { spec }: MarkedNode,
  given: readonly string[],
  gone: readonly string[],
): readonly Taint[] => {
  const ours = given
    .map(readNodeWord)
    .flatMap(({ key, value, effect }) => (effect === null ? [] : [{ key, value, effect }]))
  const isOurs = ({ key, effect }: Taint): boolean =>
    ours.some((taint) => taint.key === key && taint.effect === effect)
  return [...spec.taints.filter((taint) => !gone.includes(wordOf(taint)) && !isOurs(taint)), ...ours]
}

/**
 * Builds the merge patch that sets a Node's Drover-managed labels and taints to exactly `given`. The patch
 * fails if the Node changed in the meantime, because taints can only be replaced as a list.
 */
export const patchFor = (node: MarkedNode, giving: Giving): object => {
  const { given } = giving
  const gone = goneFrom(node, giving)
  const { resourceVersion } = node.metadata
  return {
    metadata: {
      ...(resourceVersion === undefined ? {} : { resourceVersion }),
      labels: labelsFor(given, gone),
      annotations: { [GIVEN_KEY]: given.length === 0 ? null : JSON.stringify(given) },
    },
    spec: { taints: taintsFor(node, given, gone) },
  }
}

/** Returns true if the Node's managed labels and taints are already as desired. */
export const isAsGiven = (node: MarkedNode, giving: Giving): boolean => {
  const { given } = giving
  const noted = notedOn(node)
  return (
    noted.length === given.length &&
    given.every((word) => noted.includes(word) && has(node, word)) &&
    goneFrom(node, giving).length === 0 &&
    GIVEN_KEY in node.metadata.labels === given.length > 0
  )
}
