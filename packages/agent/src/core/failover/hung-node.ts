// Decides whether a host hangs. Its kernel then still accepts connections, but no program reads them.
import * as z from 'zod'
import { controllerOf, isLive, WorkloadPodSchema } from '../kubernetes/workload-pods.ts'

/**
 * What became of a connection that was opened and ended without data. `closed`: a program has closed it too,
 * or sent something. `ignored`: only the kernel has accepted it.
 */
export type ProgramReply = 'closed' | 'ignored' | 'refused' | 'unreachable'

const MAX_PROBED_PODS = 16

const ProbeTargetSchema = z.object({ port: z.union([z.number(), z.string()]) }).optional()
const ProbeSchema = z
  .object({ httpGet: ProbeTargetSchema, tcpSocket: ProbeTargetSchema, grpc: ProbeTargetSchema })
  .prefault({})
const ContainerSchema = z.object({
  readinessProbe: ProbeSchema,
  livenessProbe: ProbeSchema,
  ports: z.array(z.object({ containerPort: z.number(), protocol: z.string().default('TCP') })).default([]),
})

export const ListeningPodSchema = WorkloadPodSchema.extend({
  spec: WorkloadPodSchema.shape.spec.extend({
    hostNetwork: z.boolean().default(false),
    containers: z.array(ContainerSchema).default([]),
  }),
  status: WorkloadPodSchema.shape.status.unwrap().extend({ podIP: z.string().optional() }).prefault({}),
})

export type PodAddress = { readonly namespace: string; readonly ip: string; readonly port: number }

const portsOf = ({
  readinessProbe,
  livenessProbe,
  ports,
}: z.infer<typeof ContainerSchema>): readonly number[] => [
  ...[readinessProbe, livenessProbe]
    .flatMap((probe) => Object.values(probe))
    .flatMap((target) => (typeof target?.port === 'number' ? target.port : [])),
  ...ports.filter(({ protocol }) => protocol === 'TCP').map(({ containerPort }) => containerPort),
]

/**
 * Returns where a Node's pods listen. DaemonSets are left out, because ServiceLB's ports lead to other Nodes,
 * and so are pods on the host's network, because its firewall may hide them.
 */
export const podAddressesOf = (pods: readonly z.infer<typeof ListeningPodSchema>[]): readonly PodAddress[] =>
  pods
    .filter((pod) => isLive(pod) && !pod.spec.hostNetwork && controllerOf(pod)?.kind !== 'DaemonSet')
    .flatMap(({ metadata: { namespace }, spec, status: { podIP: ip } }) => {
      const [port] = spec.containers.flatMap(portsOf)
      return ip === undefined || port === undefined ? [] : { namespace, ip, port }
    })
    .slice(0, MAX_PROBED_PODS)

export type PodReply = { readonly reply: ProgramReply; readonly hasNetworkPolicy: boolean }

/**
 * True if no pod answers, and neither a stopped k3s nor a filter explains that. A host whose kernel doesn't
 * answer is silent or behind NAT, and doesn't count.
 */
export const isHung = (kubelet: ProgramReply, pods: readonly PodReply[]): boolean => {
  if (kubelet === 'unreachable' || pods.some(({ reply }) => reply === 'closed')) return false
  return (
    kubelet === 'ignored' ||
    pods.some(
      ({ reply, hasNetworkPolicy }) => reply === 'ignored' || (reply === 'unreachable' && !hasNetworkPolicy),
    )
  )
}
