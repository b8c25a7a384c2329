import * as z from 'zod'
import type { InspectionParams, InspectionReport } from '@drover/protocol/inspections'
import { MIB } from '../../core/disk-space.ts'
import { findDisplacedPods } from '../../core/kubernetes/placement.ts'
import { podNameOf } from '../../core/kubernetes/workload-pods.ts'
import type { HostReader } from '../../host/host.ts'
import { readCandidates } from '../../host/read/candidates.ts'
import { nullIfUnavailable, readObject } from '../../host/read/kube-objects.ts'
import { takeFitting } from './report-budget.ts'

const SummarySchema = z.object({
  pods: z.array(
    z.object({
      podRef: z.object({ namespace: z.string(), name: z.string() }),
      memory: z.object({ workingSetBytes: z.number().default(0) }).prefault({}),
    }),
  ),
})

/** Returns the bytes that each pod of a Node uses, by name. Empty if its kubelet doesn't answer. */
const readUsedMemory = async (host: HostReader, node: string): Promise<ReadonlyMap<string, number>> => {
  const path = `/api/v1/nodes/${node}/proxy/stats/summary?only_cpu_and_memory=true` as const
  const summary = await readObject(host, path, SummarySchema).catch(nullIfUnavailable)
  return new Map(
    summary?.pods.map(({ podRef, memory }) => [`${podRef.namespace}/${podRef.name}`, memory.workingSetBytes]),
  )
}

export const inspectDisplacedPods = async (
  host: HostReader,
  { nodes }: InspectionParams<'displaced-pods'>,
): Promise<InspectionReport<'displaced-pods'>> => {
  const lessMb = new Map(nodes.map((node) => [node.name, node.lessMb]))
  const candidates = (await readCandidates(host)).filter(({ node }) => lessMb.has(node.metadata.name))
  const found = await Promise.all(
    candidates.map(async (candidate) => {
      const node = candidate.node.metadata.name
      const used = await readUsedMemory(host, node)
      const displaced = findDisplacedPods(
        candidate,
        (lessMb.get(node) ?? 0) * MIB,
        (pod) => used.get(podNameOf(pod)) ?? 0,
      )
      return displaced.map((pod) => ({ pod: podNameOf(pod), node }))
    }),
  )
  return { items: takeFitting(found.flat()) }
}
