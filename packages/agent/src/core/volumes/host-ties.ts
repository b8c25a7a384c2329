// Finds what a claim's pods have on their host besides the volume, and may lack on another.
import type { HostTie } from '@drover/protocol/inspections'
import * as z from 'zod'
import { hostPathsOf } from '../kubernetes/host-paths.ts'
import { PlacedPodSchema, PlacementNodeSchema, selectsNode } from '../kubernetes/placement.ts'
import type { ClaimUser } from './claim-users.ts'

export const TargetNodeSchema = PlacementNodeSchema.extend({
  status: PlacementNodeSchema.shape.status
    .unwrap()
    .extend({ images: z.array(z.object({ names: z.array(z.string()).nullable().default([]) })).default([]) })
    .prefault({}),
})
type TargetNode = z.infer<typeof TargetNodeSchema>

type Tie = Pick<HostTie, 'kind' | 'value'> & Partial<Pick<HostTie, 'isRequired' | 'holdsData'>>

/** A kubelet lists no more images than this. */
const MAX_LISTED_IMAGES = 50

const lacksImage = ({ status: { images } }: TargetNode, image: string): boolean => {
  if (images.length === 0 || images.length >= MAX_LISTED_IMAGES || image.includes('@')) return false
  const tagged = /:[^/]+$/.test(image) ? image : `${image}:latest`
  return !images.some(({ names }) => names?.some((name) => `/${name}`.endsWith(`/${tagged}`)))
}

/** The selectors of a running workload's pods are part of the choice of its host. */
const placementTiesOf = ({ spec, activity }: ClaimUser, node: TargetNode): readonly Tie[] => {
  const { nodeName = node.metadata.name } = spec
  if (nodeName !== node.metadata.name) return [{ kind: 'node-name', value: nodeName, isRequired: true }]
  const pod = PlacedPodSchema.safeParse({ metadata: { name: '', namespace: '' }, spec }).data
  return activity === 'running' || pod === undefined || selectsNode(pod, node)
    ? []
    : [{ kind: 'node-selector', value: '' }]
}

export const findHostTies = (user: ClaimUser, node: TargetNode): readonly HostTie[] => {
  const { spec, name, activity } = user
  const containers = [...spec.initContainers, ...spec.containers]
  const ports = containers.flatMap((container) => container.ports).flatMap(({ hostPort }) => hostPort ?? [])
  const ties: readonly Tie[] = [
    ...placementTiesOf(user, node),
    ...hostPathsOf({ ...spec, containers }).map(({ path, mustExist, holdsData }): Tie => ({
      kind: 'host-path',
      value: path,
      isRequired: mustExist,
      holdsData,
    })),
    ...(spec['hostNetwork'] === true || ports.length > 0 ? [{ kind: 'host-port', value: '' } as const] : []),
    ...containers
      .filter((container) => container['imagePullPolicy'] === 'Never' && lacksImage(node, container.image))
      .map(({ image }): Tie => ({ kind: 'image', value: image })),
  ]
  return ties.map(({ kind, value, isRequired = false, holdsData = false }) => ({
    user: name,
    kind,
    value: value.slice(0, 1024),
    isRequired: isRequired && activity === 'running',
    holdsData,
  }))
}
