import * as z from 'zod'
import { parseJsonAs } from '../json.ts'

const TextMapSchema = z.record(z.string(), z.string()).default({})
const InspectedSchema = z.object({
  status: z.object({ id: z.string(), labels: TextMapSchema, annotations: TextMapSchema }),
})

export type Container = {
  readonly id: string
  readonly namespace: string
  readonly pod: string
  readonly graceSeconds: number
}

const DEFAULT_GRACE_SECONDS = 30

/**
 * Parses the output of `crictl inspect`, or returns null. For several containers, newer versions print an
 * array, and older ones one object after another.
 */
export const parseInspectedContainers = (text: string): readonly Container[] | null => {
  const list = text.startsWith('[') ? text : `[${text.replaceAll(/^\}\s+\{/gm, '},{')}]`
  return (
    parseJsonAs(z.array(InspectedSchema), list)?.map(({ status: { id, labels, annotations } }) => ({
      id,
      namespace: labels['io.kubernetes.pod.namespace'] ?? '',
      pod: labels['io.kubernetes.pod.name'] ?? '',
      graceSeconds: Number(annotations['io.kubernetes.pod.terminationGracePeriod'] ?? DEFAULT_GRACE_SECONDS),
    })) ?? null
  )
}

const LONGHORN_NAMESPACE = 'longhorn-system'

/**
 * These pods serve Longhorn's volumes, also to other hosts, and hold no state of the cluster. The volumes
 * stay mounted while containers restart, and would fail without them.
 */
const servesVolumes = ({ namespace, pod }: Container): boolean =>
  namespace === LONGHORN_NAMESPACE && /^(?:instance|share)-manager-/.test(pod)

export const isInfrastructure = ({ namespace }: Pick<Container, 'namespace'>): boolean =>
  namespace === 'kube-system' || namespace === LONGHORN_NAMESPACE

/**
 * Splits the containers that must restart after a restore. Applications may need DNS, the network and storage
 * while they shut down, so they stop first. A container without a pod isn't the kubelet's, and is left out.
 */
export const groupContainersToStop = (
  containers: readonly Container[],
): Readonly<Record<'applications' | 'infrastructure', readonly Container[]>> => {
  const all = containers.filter((one) => one.pod !== '' && !servesVolumes(one))
  return {
    applications: all.filter((one) => !isInfrastructure(one)),
    infrastructure: all.filter(isInfrastructure),
  }
}
