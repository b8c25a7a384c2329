// A pod runs only where all its local volumes are, so claims that share a pod are placed together.
import type { InspectionParams, InspectionReport } from '@drover/protocol/inspections'
import type { ClaimRef } from '@drover/protocol/volumes'
import { withoutStartupTaints } from '../kubernetes/new-node-taints.ts'
import {
  type Candidate,
  fitsOn,
  meetsPodAffinity,
  type PlacedPod,
  type PlacementNode,
} from '../kubernetes/placement.ts'
import { claimsOf, isLive, isServing, isUnschedulable, podNameOf } from '../kubernetes/workload-pods.ts'
import {
  type ClaimWorkload,
  createsPodFor,
  isCronJob,
  podSpecFor,
  workloadNameOf,
} from './claim-workloads.ts'

type Objects = {
  /** The pods that haven't ended. */
  readonly pods: readonly PlacedPod[]
  readonly nodes: readonly PlacementNode[]
  readonly workloads: readonly ClaimWorkload[]
  /** The claims whose volumes are folders on one host. */
  readonly localClaims: ReadonlySet<string>
}

type Group = { readonly claims: readonly string[]; readonly pods: readonly PlacedPod[] }

const refOf = (claim: string): ClaimRef => {
  const [namespace = '', name = ''] = claim.split('/')
  return { namespace, name }
}

/** A workload without a pod, or a CronJob, needs its claims on one host too once it runs. */
const claimsInTemplatesWith = (claim: ClaimRef, { workloads }: Objects): readonly string[] =>
  workloads
    .flatMap((workload) => podSpecFor(workload, claim)?.volumes ?? [])
    .flatMap(({ persistentVolumeClaim: other }) => (other ? `${claim.namespace}/${other.claimName}` : []))

const groupAround = (claims: readonly string[], objects: Objects): Group => {
  const pods = objects.pods.filter((pod) => claimsOf(pod).some((claim) => claims.includes(claim)))
  const linked = [
    ...pods.flatMap(claimsOf),
    ...claims.flatMap((claim) => claimsInTemplatesWith(refOf(claim), objects)),
  ].filter((claim) => objects.localClaims.has(claim))
  const all = [...new Set([...claims, ...linked])]
  return all.length === claims.length ? { claims, pods } : groupAround(all, objects)
}

/** Returns the Nodes with these pods added to one of them, or null if they don't fit there. */
const withPodsOn = (
  name: string,
  [pod, ...rest]: readonly PlacedPod[],
  all: readonly Candidate[],
): readonly Candidate[] | null => {
  if (pod === undefined) return all
  const target = all.find(({ node }) => node.metadata.name === name)
  if (target === undefined || !fitsOn(pod, target, all)) return null
  const next = all.map((one) => (one === target ? { ...one, pods: [...one.pods, pod] } : one))
  return withPodsOn(name, rest, next)
}

const fitOn = (name: string, pods: readonly PlacedPod[], all: readonly Candidate[]): boolean => {
  const placed = withPodsOn(name, pods, all)
  const target = placed?.find(({ node }) => node.metadata.name === name)
  return placed !== null && pods.every((pod) => target && meetsPodAffinity(pod, target.node, placed))
}

const describeUnready = ({ claims, pods }: Group, { workloads }: Objects): string | null => {
  const pod = pods.filter(isLive).find((one) => !isServing(one))
  if (pod !== undefined)
    return `pod ${podNameOf(pod)} ${isUnschedulable(pod) ? 'fits on no Node' : "isn't ready"}`
  const used = new Set(pods.filter(isLive).flatMap(claimsOf))
  const awaited = workloads.find(
    (workload) =>
      !isCronJob(workload) &&
      claims.some((claim) => !used.has(claim) && createsPodFor(workload, refOf(claim))),
  )
  return awaited === undefined ? null : `${workloadNameOf(awaited)} has no pod yet`
}

/** Each group gets the first Node that has room for it beside the groups before it. */
export const placeClaimGroups = (
  objects: Objects,
  { claims, nodes }: InspectionParams<'claim-pods'>,
): InspectionReport<'claim-pods'>['groups'] => {
  const groups: Group[] = []
  for (const claim of claims)
    if (groups.every((group) => !group.claims.includes(claim))) groups.push(groupAround([claim], objects))
  const moving = new Set(groups.flatMap(({ pods }) => pods))
  let candidates: readonly Candidate[] = withoutStartupTaints(objects.nodes).map((node) => ({
    node,
    pods: objects.pods.filter((pod) => pod.spec.nodeName === node.metadata.name && !moving.has(pod)),
  }))
  return groups.map((group) => {
    // A StatefulSet's pod on a dead Node has no replacement yet.
    const pods = group.pods.some(isLive) ? group.pods.filter(isLive) : group.pods
    const node = nodes.find((name) => fitOn(name, pods, candidates)) ?? null
    candidates = withPodsOn(node ?? '', pods, candidates) ?? candidates
    const unready = describeUnready(group, objects)
    const isUnused = unready === null && pods.length === 0
    return { claims: [...group.claims], node, unready, ...(isUnused && { isUnused }) }
  })
}
