// Estimates whether the scheduler could put a pod on a Node. Only `keepsSpread` reads spread constraints.
import * as z from 'zod'
import { LabelSelectorSchema, LabelsSchema, matchesSelector } from './label-selector.ts'
import { HostPathSchema } from './pod-spec.ts'
import { WorkloadPodSchema } from './workload-pods.ts'

const text = z.string().default('')
const listOf = <T extends z.ZodType>(item: T) => z.array(item).default([])
const ResourcesSchema = z.record(z.string(), z.string()).default({})
export const TermSchema = LabelSelectorSchema.extend({
  matchFields: LabelSelectorSchema.shape.matchExpressions,
})
const REQUIRED_AFFINITY_FIELD = 'requiredDuringSchedulingIgnoredDuringExecution'

const PodAffinitySchema = z
  .object({
    [REQUIRED_AFFINITY_FIELD]: listOf(
      z.object({ labelSelector: LabelSelectorSchema.optional(), topologyKey: text }),
    ),
  })
  .prefault({})

export const PlacedPodSchema = WorkloadPodSchema.extend({
  metadata: WorkloadPodSchema.shape.metadata.extend({ creationTimestamp: text }),
  spec: WorkloadPodSchema.shape.spec.extend({
    terminationGracePeriodSeconds: z.number().default(30),
    nodeSelector: LabelsSchema.default({}),
    tolerations: listOf(
      z.object({
        key: text,
        operator: text,
        value: text,
        effect: text,
        tolerationSeconds: z.number().optional(),
      }),
    ),
    containers: listOf(
      z.object({
        resources: z.object({ requests: ResourcesSchema }).prefault({}),
        ports: listOf(z.object({ hostPort: z.number().default(0), protocol: text })),
        volumeMounts: listOf(z.object({ name: text, readOnly: z.boolean().optional() })),
      }),
    ),
    topologySpreadConstraints: listOf(
      z.object({
        topologyKey: text,
        maxSkew: z.number().default(1),
        whenUnsatisfiable: text,
        nodeTaintsPolicy: text,
        labelSelector: LabelSelectorSchema.optional(),
      }),
    ),
    volumes: listOf(
      z.looseObject({
        name: text,
        persistentVolumeClaim: z.object({ claimName: text }).optional(),
        hostPath: HostPathSchema.optional(),
      }),
    ),
    affinity: z
      .object({
        nodeAffinity: z
          .object({
            [REQUIRED_AFFINITY_FIELD]: z.object({ nodeSelectorTerms: listOf(TermSchema) }).prefault({}),
          })
          .prefault({}),
        podAffinity: PodAffinitySchema,
        podAntiAffinity: PodAffinitySchema,
      })
      .prefault({}),
  }),
})
export type PlacedPod = z.infer<typeof PlacedPodSchema>

export const PlacementNodeSchema = z.object({
  metadata: z.object({ name: z.string(), labels: LabelsSchema.default({}) }),
  spec: z
    .object({
      unschedulable: z.boolean().default(false),
      taints: listOf(z.object({ key: text, value: text, effect: text })),
    })
    .prefault({}),
  status: z.object({ allocatable: ResourcesSchema }).prefault({}),
})
export type PlacementNode = z.infer<typeof PlacementNodeSchema>

/** A Node with the pods on it. */
export type Candidate = { readonly node: PlacementNode; readonly pods: readonly PlacedPod[] }

/** Converts a quantity such as `500m` or `2Gi` to a number. */
const amountOf = (quantity = '0'): number => {
  const [, prefix, binary] = /([mkKMGTP])(i?)$/.exec(quantity) ?? []
  const power = prefix === undefined ? 0 : prefix === 'm' ? -1 : 'KMGTP'.indexOf(prefix.toUpperCase()) + 1
  return Number.parseFloat(quantity) * (binary === 'i' ? 1024 : 1000) ** power
}

const requestOf = (pods: readonly PlacedPod[], resource: string): number =>
  pods
    .flatMap(({ spec }) => spec.containers)
    .reduce((sum, { resources }) => sum + amountOf(resources.requests[resource]), 0)

const hasRoom = (pod: PlacedPod, { node, pods }: Candidate): boolean =>
  pod.spec.containers
    .flatMap(({ resources }) => Object.keys(resources.requests))
    .every((name) => requestOf([pod, ...pods], name) <= amountOf(node.status.allocatable[name]))

/**
 * True if the pod tolerates the Node's taints. This also rules out a Node that isn't Ready, because the
 * default tolerations for its taints apply only to pods that already run there.
 */
const toleratesTaints = ({ spec: { tolerations } }: PlacedPod, { spec }: PlacementNode): boolean =>
  spec.taints.every(
    (taint) =>
      taint.effect === 'PreferNoSchedule' ||
      tolerations.some(
        ({ key, operator, value, effect }) =>
          ['', taint.key].includes(key) &&
          ['', taint.effect].includes(effect) &&
          (operator === 'Exists' || value === taint.value),
      ),
  )

/** Whether the terms of a required node affinity select a Node. */
export const matchesTerms = (
  terms: readonly z.infer<typeof TermSchema>[],
  { name, labels }: PlacementNode['metadata'],
): boolean =>
  terms.length === 0 ||
  terms.some(
    (term) =>
      matchesSelector(labels, term) &&
      matchesSelector({ 'metadata.name': name }, { matchLabels: {}, matchExpressions: term.matchFields }),
  )

export const selectsNode = ({ spec }: PlacedPod, { metadata }: PlacementNode): boolean =>
  matchesSelector(metadata.labels, { matchLabels: spec.nodeSelector, matchExpressions: [] }) &&
  matchesTerms(spec.affinity.nodeAffinity[REQUIRED_AFFINITY_FIELD].nodeSelectorTerms, metadata)

const isRepelled = (
  pod: PlacedPod,
  { metadata: { labels } }: PlacementNode,
  all: readonly Candidate[],
): boolean =>
  pod.spec.affinity.podAntiAffinity[REQUIRED_AFFINITY_FIELD].some(
    ({ labelSelector, topologyKey }) =>
      labelSelector !== undefined &&
      labels[topologyKey] !== undefined &&
      all
        .filter(({ node }) => node.metadata.labels[topologyKey] === labels[topologyKey])
        .flatMap(({ pods }) => pods)
        .some(
          ({ metadata }) =>
            metadata.namespace === pod.metadata.namespace && matchesSelector(metadata.labels, labelSelector),
        ),
  )

/** True if the Node is near the pods that this pod must run beside. It counts the pods of any namespace. */
export const meetsPodAffinity = (
  pod: PlacedPod,
  { metadata: { labels } }: PlacementNode,
  all: readonly Candidate[],
): boolean =>
  pod.spec.affinity.podAffinity[REQUIRED_AFFINITY_FIELD].every(
    ({ labelSelector, topologyKey }) =>
      labelSelector === undefined ||
      all
        .filter(({ node }) => node.metadata.labels[topologyKey] === labels[topologyKey])
        .some(({ pods }) => pods.some(({ metadata }) => matchesSelector(metadata.labels, labelSelector))),
  )

const hostPortsOf = ({ spec }: PlacedPod): readonly string[] =>
  spec.containers
    .flatMap(({ ports }) => ports)
    .flatMap(({ hostPort, protocol }) => (hostPort === 0 ? [] : `${String(hostPort)}/${protocol}`))

const hasFreePorts = (pod: PlacedPod, { pods }: Candidate): boolean =>
  hostPortsOf(pod).every((port) => pods.every((other) => !hostPortsOf(other).includes(port)))

/** True if the pod's spread constraints allow a Node. `all` includes the dead Nodes, because they still count. */
export const keepsSpread = (
  pod: PlacedPod,
  { metadata: { labels } }: PlacementNode,
  all: readonly Candidate[],
): boolean =>
  pod.spec.topologySpreadConstraints.every(
    ({ topologyKey, maxSkew, whenUnsatisfiable, nodeTaintsPolicy, labelSelector }) => {
      if (whenUnsatisfiable !== 'DoNotSchedule' || labelSelector === undefined) return true
      const isCounted = ({ node }: Candidate): boolean =>
        topologyKey in node.metadata.labels &&
        selectsNode(pod, node) &&
        (nodeTaintsPolicy !== 'Honor' || toleratesTaints(pod, node))
      const domains = Map.groupBy(all.filter(isCounted), ({ node }) => node.metadata.labels[topologyKey])
      const countIn = (domain: readonly Candidate[]): number =>
        domain
          .flatMap(({ pods }) => pods)
          .filter(
            ({ metadata }) =>
              metadata.namespace === pod.metadata.namespace &&
              matchesSelector(metadata.labels, labelSelector),
          ).length
      const own = domains.get(labels[topologyKey])
      return own !== undefined && countIn(own) < Math.min(...Array.from(domains.values(), countIn)) + maxSkew
    },
  )

export const fitsOn = (pod: PlacedPod, candidate: Candidate, all: readonly Candidate[]): boolean =>
  !candidate.node.spec.unschedulable &&
  toleratesTaints(pod, candidate.node) &&
  selectsNode(pod, candidate.node) &&
  hasRoom(pod, candidate) &&
  hasFreePorts(pod, candidate) &&
  !isRepelled(pod, candidate.node, all)

/** True if one of these Nodes, which don't include the pod's own, would take its replacement. */
export const fitsOnAny = (pod: PlacedPod, others: readonly Candidate[]): boolean =>
  others.some((other) => fitsOn(pod, other, others))

/**
 * Returns the pods that don't fit on a Node with less memory, by their requests or by the bytes that they
 * use. A kubelet that restarts admits the oldest first.
 */
export const findDisplacedPods = (
  { node, pods }: Candidate,
  lessBytes: number,
  usedBy: (pod: PlacedPod) => number = () => 0,
): readonly PlacedPod[] => {
  let free = amountOf(node.status.allocatable['memory']) - lessBytes
  const displaced: PlacedPod[] = []
  for (const pod of pods.toSorted((a, b) =>
    a.metadata.creationTimestamp.localeCompare(b.metadata.creationTimestamp),
  )) {
    const needed = Math.max(requestOf([pod], 'memory'), usedBy(pod))
    if (needed > Math.max(0, free)) displaced.push(pod)
    else free -= needed
  }
  return displaced
}
