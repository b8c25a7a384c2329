import * as z from 'zod'
import { type HostTraits, k3sAddonName, MAX_LONGHORN_GROUPS } from '@drover/protocol'
import { nullIfUnavailable, readObject } from '../../host/read/kube-objects.ts'
import type { CollectorContext } from '../collector.ts'
import { longhornVolumes } from '../../core/kubernetes/longhorn.ts'
import { readLonghornObjects } from '../../host/read/longhorn.ts'

/** The jobs that k3s uses to install Helm charts, including its bundled ones. */
const HELM_JOBS_PATH =
  '/apis/batch/v1/namespaces/kube-system/jobs?labelSelector=helmcharts.helm.cattle.io/chart'
/** A Helm job retries a thousand times before it fails, so elapsed time is used to detect a stuck one. */
const STUCK_AFTER_MS = 600_000
const INSTALL_JOB_PREFIX = 'helm-install-'

const JobsSchema = z.object({
  items: z.array(
    z.object({
      metadata: z.object({ name: z.string() }),
      status: z
        .object({ startTime: z.iso.datetime().optional(), succeeded: z.int().default(0) })
        .default({ succeeded: 0 }),
    }),
  ),
})

/** Lists the Helm charts that k3s keeps failing to install or upgrade. Returns null if no API server responds. */
export const readStuckCharts = async ({ host, now }: CollectorContext): Promise<string[] | null> => {
  const jobs = await readObject(host, HELM_JOBS_PATH, JobsSchema).catch(nullIfUnavailable)
  return (
    jobs?.items
      .filter(({ metadata: { name }, status: { startTime, succeeded } }) => {
        const began = startTime === undefined ? now() : Date.parse(startTime)
        return name.startsWith(INSTALL_JOB_PREFIX) && succeeded === 0 && now() - began > STUCK_AFTER_MS
      })
      .map(({ metadata: { name } }) => name.slice(INSTALL_JOB_PREFIX.length, 200))
      .slice(0, 16) ?? null
  )
}

const INGRESS_CLASS_PATH = '/apis/networking.k8s.io/v1/ingressclasses/traefik'
const OWN_RELEASES = new Set(['traefik', k3sAddonName('traefik')])

const IngressClassSchema = z.object({
  metadata: z.object({ annotations: z.record(z.string(), z.string()).default({}) }),
})

/**
 * Finds an IngressClass that would make the Traefik add-on fail, because Helm doesn't take over objects.
 * Returns null if there is none, or if no API server responds.
 */
export const readForeignIngressClass = async ({ host }: CollectorContext): Promise<true | null> => {
  const found = await readObject(host, INGRESS_CLASS_PATH, IngressClassSchema).catch(nullIfUnavailable)
  if (found === null) return null
  return OWN_RELEASES.has(found.metadata.annotations['meta.helm.sh/release-name'] ?? '') ? null : true
}

const MAX_LONGHORN = { groups: MAX_LONGHORN_GROUPS, nodes: 8, names: 5 }

/**
 * Reads Longhorn's volumes, grouped by the Nodes that hold their data, least replicated first. Returns null
 * on an agent node, if the API doesn't respond, or if there are no replicas.
 */
export const readLonghornVolumes = async ({
  host,
}: CollectorContext): Promise<NonNullable<HostTraits['longhornVolumes']> | null> => {
  const lists = await readLonghornObjects(host.kube)
  if (lists === null || lists.replicas.length === 0) return null
  return [...Map.groupBy(longhornVolumes(lists), ({ nodes }) => nodes.join(' '))]
    .map(([nodes, volumes]) => ({
      nodes: nodes.split(' '),
      count: volumes.length,
      names: volumes.slice(0, MAX_LONGHORN.names).map(({ name }) => name.slice(0, 200)),
    }))
    .filter(({ nodes }) => nodes.length <= MAX_LONGHORN.nodes)
    .toSorted((a, b) => a.nodes.length - b.nodes.length)
    .slice(0, MAX_LONGHORN.groups)
}
